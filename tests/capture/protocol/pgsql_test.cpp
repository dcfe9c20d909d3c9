#include "capture/protocol/pgsql.h"

#include "support/parser_replay.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using tests::big_endian;
using tests::ParserReplay;
using tests::ReplayRows;

std::string pg(char type, const std::string& body = "") {
    return type + big_endian(4 + body.size(), 4) + body;
}
std::string pg_text(char type, const std::string& text) {
    return pg(type, text + '\0');
}
std::string pg_parse(const std::string& name, const std::string& sql) {
    return pg('P', name + '\0' + sql + std::string(3, '\0'));
}
/// Bind with one parameter, and Execute.
std::string pg_execute(const std::string& name, const std::string& value) {
    return pg('B', '\0' + name + '\0' + big_endian(1, 4) + big_endian(value.size(), 4) + value + big_endian(0, 2)) +
           pg('E', std::string(5, '\0'));
}
std::string pg_done(const std::string& tag) {
    return pg_text('C', tag) + pg('Z', "I");
}

TEST_CASE("pgsql: an accepted SSL request switches the protocol") {
    ParserReplay replay(make_pgsql_parser);
    CHECK(replay.client(big_endian(8, 4) + big_endian(80877103, 4)) == Parser::State::parsing);
    CHECK(replay.server("S") == Parser::State::switched);
}

TEST_CASE("pgsql: a statement that was prepared before capture says so and hides its parameters") {
    const std::string request = pg_execute("s1", "42") + pg('S');
    CHECK(match_pgsql(request, Transport::stream) == Match::from_client);
    for (const bool redact : {true, false}) {
        ParserReplay replay(make_pgsql_parser, {.redact = redact});
        replay.client(request);
        replay.server(pg('2') + pg_done("UPDATE 1"));
        const std::string value = redact ? "[token]" : "42";
        CHECK(replay.rows ==
              ReplayRows{"Execute | query=[prepared earlier: s1] params=[" + value + "] | 2 | UPDATE 1 (EXECUTE)"});
    }
}

TEST_CASE("pgsql: the statement cache of an ORM keeps its SQL text") {
    for (const auto& [count, bytes] : {std::pair<int, size_t>{256, 500}, {100, 2000}}) {
        ParserReplay replay(make_pgsql_parser);
        for (int index = 0; index < count; ++index) {
            replay.client(pg_parse("s" + std::to_string(index), "SELECT " + std::string(bytes, 'a')) + pg('S'));
            replay.server(pg('1') + pg('Z', "I"));
        }
        replay.client(pg_execute("s0", "1") + pg('S'));
        replay.server(pg('2') + pg_done("SELECT 0"));
        CHECK(replay.rows.back().starts_with("Execute | query=[SELECT aaa"));
    }
}

TEST_CASE("pgsql: a statement that fails at its implicit commit has one row") {
    ParserReplay replay(make_pgsql_parser);
    const std::string batch = pg_execute("", "1") + pg('S');
    replay.client(pg_parse("", "INSERT INTO t VALUES ($1)") + batch + batch);
    replay.server(pg('1') + pg('2') + pg_text('C', "INSERT 0 1"));
    replay.server(pg('E', std::string("C23505") + '\0' + "Mno" + '\0' + '\0') + pg('Z', "I"));
    replay.server(pg('2') + pg_done("INSERT 0 1"));
    const std::string request = "Execute | query=[INSERT INTO t VALUES ($1)] params=[1] | ";
    CHECK(replay.rows ==
          ReplayRows{request + "3 | ERROR 23505: no (INSERT failed)", request + "2 | INSERT 0 1 (INSERT)"});
    CHECK(replay.discarded == 0);
}

TEST_CASE("pgsql: an Execute that the server skips after an error is not a discarded request") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_parse("", "SELECT a") + pg_execute("", "1") + pg('S'));
    replay.server(pg('E', std::string("C42703") + '\0' + "Mno" + '\0' + '\0') + pg('Z', "I"));
    CHECK(replay.rows == ReplayRows{"Parse | SELECT a | 3 | ERROR 42703: no (SELECT failed)"});
    CHECK(replay.discarded == 0);
}

TEST_CASE("pgsql: binary parameters are decoded with the types that the server describes") {
    ParserReplay replay(make_pgsql_parser);
    const std::string describe = pg_text('D', "S");
    const std::string int4 = pg('t', big_endian(1, 2) + big_endian(23, 4)) + pg('n');
    const auto execute = [&] {
        const std::string one_binary_value = big_endian(1, 2) + big_endian(1, 2) + big_endian(1, 2) + big_endian(4, 4);
        replay.client(pg('B', std::string(2, '\0') + one_binary_value + big_endian(7, 4) + big_endian(0, 2)) +
                      pg('E', std::string(5, '\0')) + pg('S'));
        replay.server(pg('2') + pg_done("SELECT 0"));
    };
    SUBCASE("also after a Describe that failed") {
        replay.client(pg_text('D', "Smissing") + pg('S') + pg_parse("", "SELECT $1") + describe + pg('H'));
        replay.server(pg('E', std::string("C26000") + '\0' + "Mno" + '\0' + '\0') + pg('Z', "I") + pg('1') + int4);
        execute();
        CHECK(replay.rows == ReplayRows{"Sync |  | 3 | ERROR 26000: no (OTHER failed)",
                                        "Execute | query=[SELECT $1] params=[7] | 2 | SELECT 0 (SELECT)"});
    }
    SUBCASE("but not with those of a statement that was replaced") {
        replay.client(pg_parse("", "SELECT 1 + $1") + describe + pg_parse("", "SELECT $1") + pg('S'));
        replay.server(pg('1') + int4 + pg('1') + pg('Z', "I"));
        execute();
        CHECK(replay.rows == ReplayRows{R"(Execute | query=[SELECT $1] params=[\x00000007] | 2 | SELECT 0 (SELECT))"});
    }
    CHECK(replay.discarded == 0);
}

TEST_CASE("pgsql: a gap over rows keeps the request, its end time and the prepared statements") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_parse("s", "SELECT $1") + pg_execute("s", "1") + pg('S'));
    CHECK(replay.server(pg('1') + pg('2') + pg('D', "rows"), 100'000) == Parser::State::parsing);
    CHECK(replay.server("the middle of a row") == Parser::State::parsing);
    replay.client(pg_execute("s", "2") + pg('S'));
    replay.server(pg('2') + pg_done("SELECT 0"));
    CHECK(replay.rows == ReplayRows{"Parse | SELECT $1 | 2 | PARSE COMPLETE",
                                    "Execute | query=[SELECT $1] params=[1] | 0 | ... [TRUNCATED] (SELECT)",
                                    "Execute | query=[SELECT $1] params=[2] | 2 | SELECT 0 (SELECT)"});
    CHECK(replay.times_ns.at(1).second == 3);
}

TEST_CASE("pgsql: a statement of a gigabyte is truncated") {
    ParserReplay replay(make_pgsql_parser);
    replay.client('Q' + big_endian(1'000'000'012, 4) + "SELECT 1", 1'000'000'000);
    replay.server(pg_done("SELECT 1"));
    CHECK(replay.rows == ReplayRows{"Query | SELECT 1... [TRUNCATED] | 2 | SELECT 1 (SELECT)"});
}

TEST_CASE("pgsql: a batch of 2,000 long statements is complete, with less text in its backlog") {
    ParserReplay replay(make_pgsql_parser);
    constexpr size_t count = 2000;
    for (size_t i = 0; i < count; ++i)
        replay.client(pg_text('Q', "SELECT " + std::string(500, '1')));
    for (size_t i = 0; i < count; ++i)
        replay.server(pg_done("SELECT 1"));
    REQUIRE(replay.rows.size() == count);
    CHECK(replay.rows.front().find("[TRUNCATED]") == std::string::npos);
    CHECK(replay.rows.back().find("[TRUNCATED]") != std::string::npos);
}

TEST_CASE("pgsql: a pipeline beyond the limit is counted, and later requests stay paired") {
    ParserReplay replay(make_pgsql_parser);
    constexpr size_t count = 10'000;
    for (size_t i = 0; i < count; ++i)
        replay.client(pg_execute("s", "1") + (i % 7 == 0 ? pg('S') : ""));
    replay.client(pg('S'));
    for (size_t i = 0; i < count; ++i)
        replay.server(pg('2') + pg_text('C', "UPDATE 1") + (i % 7 == 0 ? pg('Z', "I") : ""));
    replay.server(pg('Z', "I"));
    CHECK(replay.discarded > 0);
    CHECK(replay.rows.size() + replay.discarded == count);
    replay.client(pg_text('Q', "COMMIT"));
    replay.server(pg_done("COMMIT"));
    CHECK(replay.rows.back() == "Query | COMMIT | 2 | COMMIT (COMMIT)");
}

TEST_CASE("pgsql: an error does not repeat a password, and a fatal one is reported at the close") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_text('Q', "ALTER ROLE PASSWORD 'x'"));
    replay.server(pg('E', std::string("VFATAL") + '\0' + "C42601" + '\0' + "Mnear 'x'" + '\0' + '\0'));
    replay.close();
    CHECK(replay.rows == ReplayRows{"Query | ALTER ROLE PASSWORD '[token]' | 3 | FATAL 42601: [token] (ALTER failed)"});
}

TEST_CASE("pgsql: a lock wait in Parse counts toward the first execution only") {
    for (const std::string name : {"", "s"}) {
        for (const bool pipelined : {false, true}) {
            ParserReplay replay(make_pgsql_parser);
            const std::string execute = pg_execute(name, "1") + pg('S');
            replay.client(pg_parse(name, "SELECT $1") + pg_text('D', "S" + name) + (pipelined ? execute : pg('H')));
            replay.advance(1000);
            replay.server(pg('1') + pg('t', big_endian(0, 2)));
            if (!pipelined) {
                replay.advance(50'000);
                replay.client((name.empty() ? pg_parse(name, "SELECT $1") : "") + execute);
            }
            replay.server((name.empty() && !pipelined ? pg('1') : "") + pg('2') + pg_done("SELECT 0"));
            CHECK(replay.last_latency_ns() == 1002);
            replay.client(execute);
            replay.server(pg('2') + pg_done("SELECT 0"));
            CHECK(replay.last_latency_ns() == 1);
        }
    }
}

TEST_CASE("pgsql: a client timeout at any step is one failure, but a password prompt is none") {
    const std::string startup = big_endian(16, 4) + big_endian(3 << 16, 4) + std::string("user\0a\0\0", 8);
    const std::string parse = pg_parse("s", "SELECT $1");
    for (const std::string& request :
         {big_endian(8, 4) + big_endian(80877103, 4), startup, parse + pg('S'), parse + pg_execute("s", "1")}) {
        ParserReplay replay(make_pgsql_parser);
        replay.client(request);
        replay.close_socket();
        REQUIRE(replay.rows.size() == 1);
        CHECK(replay.rows[0].ends_with(" failed)"));
    }
    ParserReplay replay(make_pgsql_parser);
    replay.client(startup);
    replay.server(pg('R', big_endian(3, 4)));
    replay.close_socket();
    CHECK(replay.rows.empty());
}

TEST_CASE("pgsql: continuing a suspended portal is a fetch") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_parse("", "SELECT $1") + pg_execute("", "1") + pg('S'));
    replay.server(pg('1') + pg('2') + pg('s') + pg('Z', "T"));
    replay.client(pg('E', std::string(5, '\0')) + pg('S'));
    replay.server(pg_done("SELECT 0"));
    CHECK(replay.rows == ReplayRows{"Execute | query=[SELECT $1] params=[1] | 2 | PORTAL SUSPENDED (SELECT)",
                                    "Fetch | query=[SELECT $1] params=[1] | 2 | SELECT 0 (FETCH)"});
}

TEST_CASE("pgsql: a long script keeps its error") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_text('Q', "INSERT"));
    for (int i = 0; i < 500; ++i)
        replay.server(pg_text('C', "INSERT 0 1"));
    replay.server(pg('E', std::string("C22012\0Mno\0\0", 12)) + pg('Z', "I"));
    CHECK(replay.rows.at(0).ends_with("[TRUNCATED]\nERROR 22012: no (INSERT failed)"));
}

TEST_CASE("pgsql: a response with a gap is reported while its connection is idle") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_text('Q', "SELECT 1"));
    replay.server(pg('D', "rows"), 100'000);
    replay.advance(50'000'000'000);
    CHECK(replay.rows.empty());
    replay.advance(10'000'000'000);
    CHECK(replay.rows == ReplayRows{"Query | SELECT 1 | 0 | ... [TRUNCATED] (SELECT)"});
    CHECK(replay.server("the middle of a row") == Parser::State::parsing);
    replay.close_socket();
    CHECK(replay.rows.size() == 1);
}

TEST_CASE("pgsql: a renamed secret stays hidden behind a cursor or a statement prepared in SQL") {
    for (const auto& [definition, use] :
         {std::pair{"DECLARE c CURSOR FOR", "FETCH c"}, {"PREPARE s AS", "EXECUTE s"}}) {
        for (const std::string_view column : {"name", "password"}) {
            ParserReplay replay(make_pgsql_parser);
            replay.client(pg_text('Q', fmt::format("{} SELECT {} AS p FROM u", definition, column)) +
                          pg_text('Q', use));
            replay.server(pg_done("OK") + pg('T', big_endian(1, 2) + "p" + std::string(19, '\0')) +
                          pg('D', big_endian(1, 2) + big_endian(3, 4) + "zzz") + pg_done("FETCH 1"));
            CHECK((replay.rows.at(1).find("zzz") == std::string::npos) == (column == "password"));
        }
    }
}

TEST_CASE("pgsql: pipelined statements share the time in which they are pending together") {
    ParserReplay replay(make_pgsql_parser);
    const std::string statement = pg_parse("", "SELECT $1") + pg_execute("", "1");
    const std::string result = pg('1') + pg('2') + pg_text('C', "SELECT 0");
    replay.client(statement + statement + statement + pg('S'));
    replay.advance(299);
    replay.server(result);
    replay.advance(999);
    replay.server(result + result + pg('Z', "I"));
    CHECK(replay.last_latency_ns() == 1300);

    replay.client(statement + pg('S'));
    replay.advance(5000);
    replay.server(result + pg('Z', "I"));

    replay.client(statement + statement + pg('S'));
    replay.advance(80);
    replay.close_socket();
    CHECK(replay.queue_times_ns == std::vector<int64_t>{200, 700, 700, 0, 40, 40});
}

TEST_CASE("pgsql: a statement is detected behind any comment") {
    for (const std::string comment : {"/* é */", "-- 查询\n", "--a\n", "/*\n a */", "# a\n"})
        CHECK(match_pgsql(pg_text('Q', comment + "select 1"), Transport::stream) == Match::from_client);
    CHECK(match_pgsql(pg_text('Q', "/*\1\2\3\4"), Transport::stream) == Match::no);
}

TEST_CASE("pgsql: a connection that predates capture hides the rows of unknown definitions, and of what follows them") {
    ParserReplay replay(make_pgsql_parser, {.is_midstream = true});
    const auto shows_rows = [&](const std::string& sql) {
        replay.client(pg_text('Q', sql));
        replay.server(pg('T', big_endian(1, 2) + "p" + std::string(19, '\0')) +
                      pg('D', big_endian(1, 2) + big_endian(3, 4) + "zzz") + pg_done("SELECT 1"));
        return replay.rows.back().find("zzz") != std::string::npos;
    };
    CHECK(shows_rows("SELECT p FROM t"));
    CHECK_FALSE(shows_rows("EXECUTE s"));
    CHECK_FALSE(shows_rows("SELECT p FROM t"));
    replay.advance(1'000'000'000);
    CHECK_FALSE(shows_rows("FETCH c"));
    CHECK(shows_rows("SELECT p FROM t"));
}

TEST_CASE("pgsql: secret rows that follow a gap in a pipeline are hidden") {
    ParserReplay replay(make_pgsql_parser);
    replay.client(pg_text('Q', "SELECT 1") + pg_text('Q', "SELECT password AS p FROM t"));
    replay.server(pg('D', "rows"), 100'000);
    replay.client(pg_text('Q', "SELECT 2"));
    replay.server(pg('T', big_endian(1, 2) + "p" + std::string(19, '\0')) +
                  pg('D', big_endian(1, 2) + big_endian(3, 4) + "zzz") + pg_done("SELECT 1"));
    CHECK(replay.rows.at(2).find("zzz") == std::string::npos);
}

}  // namespace
}  // namespace belfry::capture
