#include "capture/protocol/http1.h"
#include "capture/protocol/redis.h"
#include "support/parser_replay.h"

namespace belfry::capture {
namespace {

TEST_CASE("captured HTTP/1: a malformed exchange has a row, and so has the next one") {
    const std::string get = "GET / HTTP/1.1\r\n\r\n";
    const std::string error = "HTTP/1.1 500 A\r\nContent-Length: 0\r\n\r\n";
    const std::pair<std::string, std::string> exchanges[] = {
        {get, "HTTP/1.1 500 A\r\nContent-Length: undefined\r\n\r\nno"},
        {get, "HTTP/1.1 500 A\r\nX-Error: failed\nin checkout\r\nContent-Length: 0\r\n\r\n"},
        {"GET / HTTP/1.1\r\nContent-Length: 1\r\n\r\nlonger", error},
        {"GET / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", error},
        {"GET / HTTP/1.1\r\nHost: a\r\nCookie: unfinished", error}};
    for (const auto& exchange : exchanges) {
        tests::ParserReplay replay(make_http1_parser);
        replay.client(exchange.first);
        CHECK(replay.server(exchange.second) == Parser::State::parsing);
        replay.client(get);
        replay.server(error);
        REQUIRE_MESSAGE(replay.rows.size() == 2, exchange.first, exchange.second);
        CHECK(replay.rows[0].ends_with("(GET failed)"));
    }
}

TEST_CASE("redis: a replication link that predates capture has no requests") {
    for (const Sender replica : {Sender::client, Sender::server}) {
        tests::ParserReplay replay(make_redis_parser);
        if (replica == Sender::server) replay.client("*2\r\n$3\r\nDEL\r\n$1\r\na\r\n");
        CHECK(replay.feed(replica, {"*3\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n$1\r\n7\r\n"}) == Parser::State::opaque);
        replay.close_socket();
        CHECK((replay.rows.empty() && replay.discarded == 0));
    }
}

}  // namespace
}  // namespace belfry::capture
