#include "capture/protocol/redis.h"

#include "support/parser_replay.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using tests::ParserReplay;
using tests::ReplayRows;

TEST_CASE("redis: inline commands are parsed and redacted") {
    CHECK(match_redis("SET a b\r\n", Transport::stream) == Match::from_client);
    ParserReplay replay(make_redis_parser);
    replay.client("auth ann \"a b\"\r\n\r\nset k 'x y'\nJSON.GET k\r\n");
    replay.server("-WRONGPASS a b\r\n+OK\r\n_\r\n");
    CHECK(replay.rows == ReplayRows{R"(AUTH | ["[token]","[token]"] | -WRONGPASS [token] (AUTH failed))",
                                    R"(SET | {"key":"k","value":"x y"} | OK (SET))",
                                    R"(JSON.GET | ["k"] | <NULL> (OTHER))"});
}

TEST_CASE("redis: pushes and attributes do not shift the replies") {
    ParserReplay replay(make_redis_parser);
    replay.client("GET a\r\nHGETALL b\r\n");
    replay.server(">2\r\n+invalidate\r\n*1\r\n+a\r\n|1\r\n+ttl\r\n*1\r\n:5\r\n=5\r\ntxt:x\r\n");
    replay.server("%2\r\n+f\r\n|1\r\n+k\r\n+v\r\n#t\r\n+g\r\n~0\r\n");
    CHECK(replay.rows == ReplayRows{R"(PUSH |  | ["invalidate",["a"]])", R"(GET | {"key":"a"} | x (GET))",
                                    R"(HGETALL | {"key":"b"} | ["f","t","g",[]] (HGETALL))"});
}

TEST_CASE("redis: a JSON value is not the name of the next element") {
    ParserReplay replay(make_redis_parser);
    replay.client("HGETALL job\r\n");
    replay.server("*4\r\n+data\r\n+{\"password\":1}\r\n+delay\r\n+0\r\n");
    CHECK(replay.rows.at(0).ends_with(R"("delay","0"] (HGETALL))"));
}

TEST_CASE("redis: the slow log, which repeats the arguments of other commands, is redacted") {
    ParserReplay replay(make_redis_parser);
    replay.client("slowlog get\r\n");
    replay.server("*1\r\n*4\r\n:0\r\n:1\r\n:9\r\n*4\r\n+SETEX\r\n+auth_token\r\n+60\r\n+zzz\r\n");
    CHECK(replay.rows.at(0).find("| [token] (") != std::string::npos);
}

TEST_CASE("redis: a secret is redacted at any position after its key") {
    for (const std::string command : {"RESTORE-ASKING auth_token 0 zzz", "SMOVE api_keys old zzz",
                                      "JSON.SET secret $ zzz", "SENTINEL CONFIG GET *"}) {
        ParserReplay replay(make_redis_parser);
        replay.client(command + "\r\n");
        replay.server("*2\r\n+sentinel-pass\r\n+zzz\r\n");
        CHECK_MESSAGE(replay.rows.at(0).find("zzz") == std::string::npos, command);
    }
}

TEST_CASE("redis: EXEC fails if one of its commands does") {
    ParserReplay replay(make_redis_parser);
    replay.client("MULTI\r\nINCR a\r\nINCR b\r\nEXEC\r\n");
    replay.server("+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n-WRONGTYPE no\r\n:1\r\n");
    CHECK(replay.rows.at(3) == R"(EXEC | [] | ["-WRONGTYPE no","1"] (EXEC failed))");
}

TEST_CASE("redis: a secret reply stays redacted if it contains an error") {
    ParserReplay replay(make_redis_parser);
    replay.client("GET api_key\r\n");
    replay.server("*2\r\n+zzz\r\n-ERR no\r\n");
    CHECK(replay.rows.at(0).ends_with("| [token] (GET failed)"));
}

TEST_CASE("redis: the output of MONITOR is neither stored nor counted as discarded") {
    ParserReplay replay(make_redis_parser);
    replay.client("MONITOR\r\n");
    replay.server("+OK\r\n+1700000000.000001 [0 127.0.0.1:5000] \"PING\"\r\n");
    CHECK(replay.rows == ReplayRows{"MONITOR | [] | OK (MONITOR)"});
    CHECK(replay.discarded == 0);
}

TEST_CASE("redis: commands without a reply do not shift the replies") {
    ParserReplay replay(make_redis_parser);
    replay.client("CLIENT REPLY SKIP\r\nINCR a\r\nCLIENT REPLY OFF\r\nINCR b\r\nCLIENT REPLY ON\r\nINCR c\r\n");
    replay.server("+OK\r\n:3\r\n");
    CHECK(replay.rows.size() == 6);
    CHECK(replay.rows.back() == R"(INCR | {"key":"c"} | 3 (INCR))");
}

TEST_CASE("redis: the value of a key with a secret's name is redacted, also in a transaction") {
    ParserReplay replay(make_redis_parser);
    replay.client("SETEX api_key 60 zzz\r\nGET api_key\r\nMULTI\r\nGET api_key\r\nEXEC\r\n");
    replay.server("+OK\r\n+zzz\r\n+OK\r\n+QUEUED\r\n*1\r\n+zzz\r\n");
    REQUIRE(replay.rows.size() == 5);
    for (const std::string& row : replay.rows)
        CHECK(row.find("zzz") == std::string::npos);
}

TEST_CASE("redis: a gap inside a value or over elements keeps the exchange") {
    ParserReplay replay(make_redis_parser);
    replay.client("*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000002\r\nab", 500'000'002);
    replay.client("$2\r\nNX\r\n");
    replay.server("+OK\r\n");
    replay.client("KEYS *\r\n");
    replay.server("*4000000000\r\n+a\r\n", 100'000);
    replay.close();
    CHECK(replay.rows == ReplayRows{R"(SET | {"key":"k","value":"ab... [TRUNCATED]","options":["NX"]} | OK (SET))",
                                    R"(KEYS | ["*"] | ["a","... [TRUNCATED]"] (KEYS))"});
}

TEST_CASE("redis: a gap in the name of a command redacts its arguments") {
    ParserReplay replay(make_redis_parser);
    replay.client("*2\r\n$4\r\nAU", 2);
    replay.client("\r\n$3\r\nzzz\r\n");
    replay.server("+OK\r\n");
    CHECK(replay.rows == ReplayRows{R"(UNKNOWN | ["[token]"] | [token] (OTHER))"});
}

TEST_CASE("redis: a pipeline of 2,000 large values is complete") {
    ParserReplay replay(make_redis_parser);
    constexpr size_t count = 2000;
    for (size_t i = 0; i < count; ++i)
        replay.client("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2000\r\n" + std::string(2000, 'v') + "\r\n");
    for (size_t i = 0; i < count; ++i)
        replay.server("+OK\r\n");
    REQUIRE(replay.rows.size() == count);
    CHECK(replay.rows.back().ends_with(R"(v... [TRUNCATED]"} | OK (SET))"));
}

TEST_CASE("redis: commands that are lost in a gap or after invalid framing are counted") {
    for (const bool gap : {true, false}) {
        ParserReplay replay(make_redis_parser);
        replay.client("GET a\r\n");
        replay.server("+x\r\n");
        replay.client(gap ? "" : "\x01", gap ? 1000 : 0);
        CHECK(replay.discarded == 1);
    }
}

TEST_CASE("redis: a pipeline beyond the limit is counted, and later commands stay paired") {
    ParserReplay replay(make_redis_parser);
    constexpr size_t count = 12'000;
    size_t answered = 0;
    for (size_t i = 0; i < count; ++i) {
        replay.client("ECHO " + std::to_string(i) + "\r\n");
        if (i > 11'000) replay.server(":" + std::to_string(answered++) + "\r\n");
    }
    while (answered < count)
        replay.server(":" + std::to_string(answered++) + "\r\n");
    CHECK(replay.discarded > 0);
    CHECK(replay.rows.size() + replay.discarded == count);
    replay.client("ECHO x\r\n");
    replay.server("+x\r\n");
    CHECK(replay.rows.back() == R"(ECHO | ["x"] | x (ECHO))");
}

TEST_CASE("redis: errors that client libraries handle are not failures") {
    const auto fails = [](const std::string& command, const std::string& error) {
        ParserReplay replay(make_redis_parser);
        replay.client(command + "\r\n");
        replay.server(error + "\r\n");
        return replay.rows.at(0).ends_with("failed)");
    };
    CHECK_FALSE(fails("CLIENT SETINFO a b", "-ERR unknown subcommand"));
    CHECK_FALSE(fails("EVALSHA a 0", "-NOSCRIPT No matching script"));
    CHECK_FALSE(fails("GET a", "-MOVED 1 a:1"));
    CHECK(fails("CLIENT SETINFO a b", "-ERR max number of clients reached"));
    CHECK(fails("HELLO 3 AUTH a b", "-WRONGPASS invalid"));
    CHECK(fails("HELLO 3 AUTH a b", "-ERR max number of clients reached"));
    CHECK(fails("INCR a", "-ERR value is not an integer"));
}

TEST_CASE("redis: the ID in a session's key is redacted") {
    ParserReplay replay(make_redis_parser);
    const std::string id(24, 'z');
    replay.client("ECHO sess:" + id + " cart:" + id + "\r\n");
    replay.server("*1\r\n+sess:" + id + "\r\n");
    CHECK(replay.rows.at(0) == R"(ECHO | ["sess:[token]","cart:)" + id + R"("] | ["sess:[token]"] (ECHO))");
    replay.client("ECHO APP_SESSION_" + id + " session:{" + id + "}:data\r\n");
    replay.server("+OK\r\n");
    CHECK(replay.rows.at(1).starts_with(R"(ECHO | ["APP_SESSION_[token]","session:{[token]}:data"])"));
}

TEST_CASE("redis: a reply that nests too deeply ends the parser") {
    ParserReplay replay(make_redis_parser);
    std::string nested;
    for (int i = 0; i < 100; ++i)
        nested += "*1\r\n";
    CHECK(replay.server(nested) == Parser::State::lost);
}

TEST_CASE("redis: the reply is redacted if a later argument is a secret key") {
    for (const std::string command : {"EVALSHA abc 1 api_key", "FCALL f 1 api_key", "BLPOP jobs api_key 0"}) {
        ParserReplay replay(make_redis_parser);
        replay.client(command + "\r\n");
        replay.server("$3\r\nzzz\r\n");
        CHECK_MESSAGE(replay.rows.at(0).find("zzz") == std::string::npos, command);
    }
}

TEST_CASE("redis: a secret reply that follows a gap in a pipeline is hidden on the request that it is paired with") {
    ParserReplay replay(make_redis_parser);
    replay.client("KEYS *\r\nGET password\r\n");
    replay.server("*4000\r\n+a\r\n", 100'000);
    replay.client("GET a\r\n");
    replay.server("$3\r\nzzz\r\n$1\r\nx\r\n");
    CHECK(replay.rows.back().ends_with("| [token] (GET)"));
    replay.advance(1'000'000'000);
    replay.client("GET a\r\n");
    replay.server("$1\r\nx\r\n");
    CHECK(replay.rows.back().ends_with("| x (GET)"));
}

TEST_CASE("redis: a gap outside a pipeline hides no later reply") {
    ParserReplay replay(make_redis_parser);
    replay.client("KEYS *\r\n");
    replay.server("*4000\r\n+a\r\n", 100'000);
    for (const std::string key : {"password", "a"}) {
        replay.client("GET " + key + "\r\n");
        replay.server("$1\r\nx\r\n");
    }
    CHECK(replay.rows.back().ends_with("| x (GET)"));
}

TEST_CASE("redis: a session token without a prefix is redacted") {
    ParserReplay replay(make_redis_parser);
    const std::string token = "GEvlAbJnjufFdwUb5qo3b9DvFepi6TmW";
    replay.client("ECHO " + token + "\r\n");
    replay.server("*1\r\n+" + token + "\r\n");
    CHECK(replay.rows.at(0) == R"(ECHO | ["[token]"] | ["[token]"] (ECHO))");
    replay.client("RANDOMKEY\r\n");
    replay.server("+" + token + "\r\n");
    CHECK(replay.rows.at(1).find(token) == std::string::npos);
}

}  // namespace
}  // namespace belfry::capture
