#include "capture/protocol/mysql.h"

#include "support/parser_replay.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using tests::little_endian;
using tests::ParserReplay;
using tests::ReplayRows;

/// Consecutive packets.
std::string my(uint8_t sequence, std::initializer_list<std::string> payloads) {
    std::string out;
    for (const std::string& payload : payloads)
        out += little_endian(payload.size(), 3) + static_cast<char>(sequence++) + payload;
    return out;
}
std::string my_ok(char marker = 0) {
    return marker + little_endian(0, 6);
}
std::string my_eof() {
    return '\xfe' + little_endian(0, 4);
}
std::string my_login(uint64_t capabilities) {
    return little_endian(0x200 | capabilities, 4) + little_endian(1 << 24, 5) + std::string(23, '\0');
}
std::string my_execute(uint32_t id, uint8_t flags = 0) {
    return '\x17' + little_endian(id, 4) + little_endian(flags, 1) + little_endian(1, 4);
}

TEST_CASE("mysql: both ways to end a result set are recognized without the handshake") {
    ParserReplay replay(make_mysql_parser);
    for (const std::string& response :
         {my(1, {"\1", "\3def", my_eof(), "\1x", my_eof()}), my(1, {"\1", "\3def", "\1x", my_ok('\xfe')}),
          my(1, {"\1", "\3def", my_eof(), my_eof()}), my(1, {"\1", "\3def", my_ok('\xfe')})}) {
        replay.client(my(0, {"\3SELECT 1"}));
        replay.server(response);
    }
    const std::string row = "3 | SELECT 1 | 2 | Resultset rows = ";
    CHECK(replay.rows == ReplayRows{row + "1 (SELECT)", row + "1 (SELECT)", row + "0 (SELECT)", row + "0 (SELECT)"});
}

TEST_CASE("mysql: the SSL request switches the protocol, and the plaintext begins with the login") {
    ParserReplay outer(make_mysql_parser);
    CHECK(outer.client(my(1, {my_login(0x800)})) == Parser::State::switched);

    const std::string login = my(2, {my_login(0x800) + "ann" + '\0' + "\6secret"});
    CHECK(match_mysql(login, Transport::stream) == Match::from_client);
    ParserReplay inner(make_mysql_parser);
    inner.client(login);
    inner.server(my(3, {"\1\4"}));  // caching_sha2_password asks for the password itself
    inner.client(my(4, {"secret"}));
    inner.server(my(5, {my_ok()}));
    inner.client(my(0, {"\x0e"}));
    inner.server(my(1, {my_ok()}));
    CHECK(inner.rows == ReplayRows{"14 |  | 2 | "});
}

TEST_CASE("mysql: a failed preparation and its pipelined execution have one row") {
    const auto error = [](uint16_t code) { return my(1, {'\xff' + little_endian(code, 2) + "#HY000no"}); };
    ParserReplay replay(make_mysql_parser);
    replay.client(my(0, {"\x16SELECT a"}) + my(0, {my_execute(0xffffffff)}));
    replay.server(error(1054) + error(1243));
    CHECK(replay.rows == ReplayRows{"22 | SELECT a | 3 | ERROR 1054: no (SELECT failed)"});
    replay.client(my(0, {my_execute(7)}));
    replay.server(error(1243));
    CHECK(replay.rows.size() == 2);
}

TEST_CASE("mysql: a statement that was prepared before capture says so") {
    ParserReplay replay(make_mysql_parser);
    const std::string request = my(0, {my_execute(7) + "parameters"});
    CHECK(match_mysql(request, Transport::stream) == Match::from_client);
    replay.client(request);
    replay.server(my(1, {my_ok()}));
    CHECK(replay.rows == ReplayRows{"23 | query=[prepared earlier: 7] params=[] | 2 |  (EXECUTE)"});
}

TEST_CASE("mysql: query attributes are skipped") {
    ParserReplay replay(make_mysql_parser);
    const std::string attribute = std::string("\1\1") + '\0' + "\1\xfe" + '\0' + "\1k\1v";
    for (const std::string& attributes : {little_endian(0x100, 2), attribute}) {
        const std::string request = my(0, {"\3" + attributes + "COMMIT"});
        CHECK(match_mysql(request, Transport::stream) == Match::from_client);
        replay.client(request);
        replay.server(my(1, {my_ok()}));
        CHECK(replay.rows.back() == "3 | COMMIT | 2 |  (COMMIT)");
    }
    replay.client(my(0, {"\x16"
                         "DO ?"}));
    replay.server(my(1, {'\0' + little_endian(1, 6) + little_endian(1, 5), "\3def", my_eof()}));
    replay.client(my(0, {my_execute(1) + "\1" + '\0' + "\1" + little_endian(1, 3) + "\xff"}));
    replay.server(my(1, {my_ok()}));
    CHECK(replay.rows.back() == "23 | query=[DO ?] params=[-1] | 2 |  (DO)");
}

TEST_CASE("mysql: a statement and a row can span packets") {
    ParserReplay replay(make_mysql_parser);
    replay.client(little_endian(0xffffff, 4) + "\3SELECT 1", 0xffffff - 9);
    replay.client(my(1, {"\3 the rest"}));
    replay.server(my(2, {"\1", "\3def"}) + little_endian(0x04ffffff, 4) + "\xfe", 0xffffff - 1);
    replay.server(my(5, {"\xff the rest", my_ok('\xfe')}));
    CHECK(replay.rows == ReplayRows{"3 | SELECT 1... [TRUNCATED] | 2 | Resultset rows = 1 (SELECT)"});
}

TEST_CASE("mysql: a gap over rows gives an unknown status, and the next command is parsed") {
    ParserReplay replay(make_mysql_parser);
    replay.client(my(0, {"\3SELECT 1"}));
    replay.server(my(1, {"\1", "\3def", "\1x"}), 100'000);
    replay.client(my(0, {"\3BEGIN"}));
    replay.server(my(1, {my_ok()}));
    CHECK(replay.rows ==
          ReplayRows{"3 | SELECT 1 | 0 | Resultset rows >= 1... [TRUNCATED] (SELECT)", "3 | BEGIN | 2 |  (BEGIN)"});
}

TEST_CASE("mysql: a lock wait in a preparation counts toward the first execution only") {
    ParserReplay replay(make_mysql_parser);
    replay.client(my(0, {"\x16UPDATE t SET a = 1"}));
    replay.advance(1000);
    replay.server(my(1, {'\0' + little_endian(7, 4) + little_endian(0, 7)}));
    for (const int64_t expected_ns : {1002, 1}) {
        replay.client(my(0, {my_execute(7)}));
        replay.server(my(1, {my_ok()}));
        CHECK(replay.last_latency_ns() == expected_ns);
    }
}

TEST_CASE("mysql: a login that times out fails, but one that ends at a password prompt does not") {
    for (const bool prompts : {false, true}) {
        ParserReplay replay(make_mysql_parser);
        replay.client(my(1, {my_login(0) + "ann" + '\0'}));
        if (prompts) replay.server(my(2, {"\1\4"}));
        replay.close_socket();
        CHECK(replay.rows.size() == (prompts ? 0 : 1));
    }
}

TEST_CASE("mysql: an error in place of the greeting is a failed login") {
    const std::string refusal = my(0, {'\xff' + little_endian(1040, 2) + "Too many connections"});
    CHECK(match_mysql(refusal.substr(0, 6), Transport::stream) == Match::need_more);
    CHECK(match_mysql(refusal, Transport::stream) == Match::from_server);
    ParserReplay replay(make_mysql_parser);
    replay.server(refusal);
    CHECK(replay.rows == ReplayRows{"11 |  | 3 | ERROR 1040: Too many connections (CONNECT failed)"});
}

TEST_CASE("mysql: pipelined statements share the time in which they are pending together") {
    ParserReplay replay(make_mysql_parser);
    const std::string statement = my(0, {"\3INSERT INTO t VALUES (1)"});
    const std::string ping = my(0, {"\16"});
    replay.client(statement + statement + ping);
    for (int response = 0; response < 3; ++response) {
        replay.advance(99);
        replay.server(my(1, {my_ok()}));
    }
    CHECK(replay.queue_times_ns == std::vector<int64_t>{50, 50, 0});
}

TEST_CASE("mysql: an error that quotes a secret is hidden while the pairing is uncertain") {
    for (const bool is_midstream : {true, false}) {
        ParserReplay replay(make_mysql_parser, {.is_midstream = is_midstream});
        if (!is_midstream) replay.client(my(0, {"\3SELECT 1"}));
        replay.client(my(0, {"\3UPDATE t SET password = 'zzz'"}));
        if (is_midstream)
            replay.server(my(1, {my_ok()}));
        else
            replay.server(my(1, {"\1", "\3def", "\1x"}), 100'000);
        replay.client(my(0, {"\3BEGIN"}));
        replay.server(my(1, {'\xff' + little_endian(1062, 2) + "#23000Duplicate entry 'zzz'"}));
        CHECK(replay.rows.back().ends_with("(BEGIN failed)"));
        CHECK(replay.rows.back().find("zzz") == std::string::npos);
    }
}

TEST_CASE("mysql: a login gets its response when a command follows it at once, as in HAProxy's health check") {
    const std::string check = my(1, {my_login(0) + "hc" + '\0'}) + my(0, {"\1"});
    ParserReplay accepted(make_mysql_parser);
    accepted.client(check);
    accepted.server(my(2, {my_ok()}));
    accepted.client(my(0, {"\x0e"}));
    accepted.server(my(1, {my_ok()}));
    CHECK(accepted.rows.back() == "14 |  | 2 | ");

    ParserReplay denied(make_mysql_parser);
    denied.client(check);
    denied.server(my(2, {'\xff' + little_endian(1045, 2) + "#28000no"}));
    CHECK(denied.rows.back() == "11 | hc | 3 | ERROR 1045: no (CONNECT failed)");
}

}  // namespace
}  // namespace belfry::capture
