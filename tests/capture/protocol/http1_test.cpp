#include "codec/compress.h"
#include "support/tracker_rig.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using namespace belfry::tests;

namespace {

Transfer http_get(const std::string& path, const std::string& headers = "") {
    return from_client("GET " + path + " HTTP/1.1\r\nHost: shop\r\n" + headers + "\r\n");
}

Transfer http_ok(const std::string& body, const std::string& headers = "") {
    return from_server(fmt::format("HTTP/1.1 200 OK\r\n{}Content-Length: {}\r\n\r\n{}", headers, body.size(), body));
}

std::string http_summary(TrackerRig& rig) {
    return rig.take_text({"req_method", "req_path", "resp_status", "resp_body", "resp_body_size"});
}

/// The summary of the rows, which must not depend on the observed side or on how the bytes are split.
std::string replay_http(const std::vector<Transfer>& transfers) {
    TrackerRig rig({.detail = capture::Detail::values, .redact = false});
    std::optional<std::string> first;
    size_t longest = 1;
    for (const Transfer& transfer : transfers)
        longest = std::max(longest, transfer.bytes.size());
    for (size_t piece_bytes = longest; piece_bytes > 0; piece_bytes = std::min<size_t>(piece_bytes - 1, 150)) {
        CAPTURE(piece_bytes);
        rig.side = piece_bytes % 2 == 0 ? capture::Sender::client : capture::Sender::server;
        rig.play_all(transfers, piece_bytes);
        rig.close();
        rig.next_socket();
        const std::string summary = http_summary(rig);
        if (!first) first = summary;
        REQUIRE(summary == *first);
    }
    return first.value_or("");
}

}  // namespace

TEST_CASE("captured HTTP/1: a row has all columns") {
    TrackerRig rig;
    rig.play(from_client("POST /orders?id=7 HTTP/1.0\r\nHost: shop\r\nTraceparent: 00-1\r\nContent-Length: 2\r\n\r\n"));
    rig.play(from_client("hi"));
    rig.play(from_server("HTTP/1.0 503 Try Later\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{"));
    rig.play(from_server("}"));
    const CapturedRow expected = {{"time_", "1000004000"},
                                  {"upid", "100"},
                                  {"remote_addr", "10.0.0.2"},
                                  {"remote_port", "80"},
                                  {"local_addr", "10.0.0.1"},
                                  {"local_port", "40000"},
                                  {"trace_role", "1"},
                                  {"encrypted", "0"},
                                  {"major_version", "1"},
                                  {"minor_version", "0"},
                                  {"content_type", "1"},
                                  {"req_headers", R"({"Host":"shop","traceparent":"00-1","Content-Length":"2"})"},
                                  {"req_method", "POST"},
                                  {"req_path", "/orders?id=7"},
                                  {"req_body", "hi"},
                                  {"req_body_size", "2"},
                                  {"resp_headers", R"({"Content-Type":"application/json","Content-Length":"2"})"},
                                  {"resp_status", "503"},
                                  {"resp_message", "Try Later"},
                                  {"resp_body", "{}"},
                                  {"resp_body_size", "2"},
                                  {"latency", "3000"},
                                  {"remote_upid", "0"},
                                  {"remote_traced", "0"},
                                  {"metadata_only", "0"}};
    CHECK(rig.take() == std::vector{expected});
    CHECK(rig.requests == std::vector<std::string>{"POST shop /orders true"});
}

TEST_CASE("captured HTTP/1: pipelined requests are paired in order") {
    CHECK(replay_http({from_client(http_get("/a").bytes + http_get("/b").bytes + "\r\n" + http_get("/c").bytes),
                       from_server(http_ok("1").bytes + http_ok("22").bytes), http_get("/d"), http_ok(""),
                       http_ok("4")}) == "GET /a 200 1 1; GET /b 200 22 2; GET /c 200  0; GET /d 200 4 1");
}

TEST_CASE("captured HTTP/1: chunked and close-delimited bodies") {
    CHECK(replay_http({from_client("PUT /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nGET\r\n0\r\n\r\n"),
                       from_server("HTTP/1.1 200 OK\r\nContent-Length: 1\r\ntransfer-encoding: Chunked\r\n\r\n"
                                   "2;x=y\r\nab\r\nA\r\n0123456789\r\n0\r\nChecksum: 1\r\n\r\n"),
                       http_get("/b"), from_server("HTTP/1.0 404\n\nnot "), from_server("here")}) ==
          "PUT /a 200 ab0123456789 12; GET /b 404 not here 8");
}

TEST_CASE("captured HTTP/1: HEAD, 204 and 304 have no body, and 1xx is not the response") {
    CHECK(replay_http({from_client("HEAD /a HTTP/1.1\r\n\r\n"),
                       from_server("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"), http_get("/b"),
                       from_server("HTTP/1.1 304 Not Modified\r\nContent-Length: 9\r\n\r\n"),
                       from_client("POST /c HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n"),
                       from_server("HTTP/1.1 100 Continue\r\n\r\n"), from_client("hi"),
                       from_server("HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n"), http_get("/d"),
                       http_ok("x")}) == "HEAD /a 200  0; GET /b 304  0; POST /c 204  0; GET /d 200 x 1");
}

TEST_CASE("captured HTTP/1: a response may precede the request's body or make it unnecessary") {
    CHECK(replay_http({from_client("PUT /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 99\r\n\r\n"),
                       from_server("HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n"),
                       from_client("PUT /b HTTP/1.1\r\nContent-Length: 4\r\n\r\nab"), http_ok("early"),
                       from_client("cd"), http_get("/c"), http_ok("x")}) ==
          "PUT /a 401  0; PUT /b 200 early 5; GET /c 200 x 1");
}

TEST_CASE("captured HTTP/1: parsing stops at 101, and a CONNECT tunnel is inferred again") {
    CHECK(replay_http({http_get("/ws", "Upgrade: websocket\r\n"),
                       from_server("HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n\r\n\x81\x02hi"),
                       from_client("\x81\x82mask12")}) == "GET /ws 101  0");
    CHECK(replay_http({from_client("CONNECT shop:80 HTTP/1.1\r\n\r\n"), from_server("HTTP/1.1 200 OK\r\n\r\n"),
                       http_get("/a"), http_ok("x")}) == "CONNECT shop:80 200  0; GET /a 200 x 1");
}

TEST_CASE("captured HTTP/1: WebSocket messages that look like HTTP are no requests") {
    CHECK(replay_http({http_get("/ws", "Upgrade: websocket\r\n"),
                       from_server("HTTP/1.1 101 Switching Protocols\r\nUpgrade: WebSocket\r\n\r\n"),
                       from_client("\x81\x20"), http_get("/a"), from_server("\x81\x20"), http_ok("x")}) ==
          "GET /ws 101  0");
}

TEST_CASE("captured HTTP/1: a malformed request has a row with its response") {
    CHECK(replay_http({http_get("/a b c"), http_ok("x"), http_get(" /b"), http_ok("x"), http_get("/c", "no colon\r\n"),
                       http_ok("x"), from_client("PUT /d HTTP/1.1\r\nContent-Length: undefined\r\n\r\n{}"),
                       http_ok("x")}) == "GET /a b c 200 x 1; GET /b 200 x 1; GET /c 200 x 1; PUT /d 200 x 1");
}

TEST_CASE("a pipeline past the limit marks its table as incomplete, unlike a response without a request") {
    tests::TrackerRig rig;
    rig.play(http_ok("x"));
    rig.next_socket();
    for (int command = 0; command < 12'000; ++command)
        rig.play(from_client("*2\r\n$4\r\nINCR\r\n$1\r\na\r\n"));
    CHECK(rig.losses == decltype(rig.losses){{table::TableId::redis_events, rig.now_ns}});
}

TEST_CASE("captured HTTP/1: bytes that sendfile wrote are counted") {
    CHECK(replay_http({http_get("/a"), from_server("HTTP/1.1 200 OK\r\nContent-Length: 5000\r\n\r\nab"),
                       from_server("", 4996), from_server("yz"), http_get("/b"), http_ok("x")}) ==
          "GET /a 200 ab 5000; GET /b 200 x 1");
}

TEST_CASE("captured HTTP/1: huge headers and targets are truncated") {
    const std::string cookie = "Cookie: " + std::string(6000, 'c') + "\r\n";
    CHECK(replay_http({http_get("/a", cookie), http_ok("x")}) == "GET /a 200 x 1");

    std::string many;
    for (int i = 0; i < 300; ++i)
        many += fmt::format("X-{}: {}\r\n", i, std::string(2000, 'v'));
    TrackerRig rig;
    rig.play_all({http_get("/" + std::string(20000, 'p'), many), http_ok("x", many)}, 4095);
    const CapturedRow row = rig.take().at(0);
    CHECK(row.at("req_path") == "/" + std::string(2047, 'p') + "...");
    CHECK(row.at("resp_body") == "x");
    const Result<JsonView> headers = JsonView::parse(row.at("req_headers"));
    REQUIRE(headers.ok());
    CHECK(headers->string_or("X-0", "") == std::string(1024, 'v') + "...");
    CHECK(headers->has("..."));
}

TEST_CASE("captured HTTP/1: a gap that hides the framing does not shift later pairs") {
    const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab";
    TrackerRig rig;
    rig.play_all({http_get("/a"), from_server(chunked, 100), http_get("/b"), http_ok("x")});
    CHECK(http_summary(rig) == "GET /a 200 ab 89; GET /b 200 x 1");
    rig.play_all({http_get("/c"), from_server(chunked, 100), from_server("cd\r\n0\r\n\r\n")});
    CHECK(rig.take_text({"req_path", "latency"}) == "/c 2000");
    rig.play_all({from_client("GET /d HTTP/1.1\r\nCookie: a", 9000), http_ok("d"), http_get("/e"), http_ok("e")});
    CHECK(http_summary(rig) == "GET /d 200 d 1; GET /e 200 e 1");
}

TEST_CASE("captured HTTP/1: lost events never pair a request with another's response") {
    for (size_t lost = 0; lost < 8; ++lost) {
        TrackerRig rig({.detail = capture::Detail::values, .redact = false});
        rig.signal(capture::SocketEvent::Kind::open);
        for (size_t i = 0; i < 12; ++i) {
            const std::string name = "/" + std::to_string(i / 2);
            const Transfer transfer = i % 2 == 0 ? http_get(name) : http_ok(name);
            i == lost ? rig.lose(transfer) : rig.play(transfer);
        }
        const std::vector<CapturedRow> rows = rig.take();
        CHECK(rows.size() >= 4);
        for (const CapturedRow& row : rows)
            CHECK(row.at("req_path") == row.at("resp_body"));
        CHECK(rig.tracker.stats().gaps == 1);
        CHECK(rig.tracker.stats().discarded_exchanges >= 6 - rows.size());
    }
}

TEST_CASE("captured HTTP/1: a response that precedes every request is dropped") {
    CHECK(replay_http({http_ok("old"), http_get("/a"), http_ok("a")}) == "GET /a 200 a 1");
    CHECK(replay_http({from_server("end of a body"), http_get("/a"), http_ok("a")}) == "GET /a 200 a 1");
}

TEST_CASE("captured HTTP/1: the response to a TCP health check is not a discarded request") {
    for (const std::string status : {"400 Bad request", "408 Request Time-out", "200 OK"}) {
        TrackerRig rig;
        rig.play(from_server("HTTP/1.1 " + status + "\r\nContent-Length: 0\r\n\r\n"));
        rig.close();
        CHECK(rig.tracker.stats().discarded_exchanges == (status == "200 OK" ? 1 : 0));
    }
}

TEST_CASE("captured HTTP/1: a pipeline beyond the memory limit discards requests and stays in step") {
    TrackerRig rig({.detail = capture::Detail::values, .redact = false});
    for (int i = 0; i < 4000; ++i)
        rig.play(http_get("/" + std::to_string(i)));
    CHECK(rig.tracker.stats().memory_bytes < capture::PARSER_BYTES_MAX);
    for (int i = 0; i < 4000; ++i)
        rig.play(http_ok("/" + std::to_string(i)));
    const std::vector<CapturedRow> rows = rig.take();
    CHECK(rows.size() + rig.tracker.stats().discarded_exchanges == 4000);
    CHECK(rows.back().at("req_path") == "/3999");
    CHECK(rows.size() > 2000);
    CHECK(rows.size() < 4000);
    for (const CapturedRow& row : rows)
        CHECK(row.at("req_path") == row.at("resp_body"));
}

TEST_CASE("captured HTTP/1: the beginning of a compressed body is decoded and redacted") {
    const std::string text = R"({"password":"hunter2","padding":")" + std::string(4 << 20, 'a');
    TrackerRig rig({.detail = capture::Detail::values, .body_bytes_max = 40});
    rig.play_all({http_get("/a"), http_ok(codec::compress(codec::Coding::gzip, text), "Content-Encoding: gzip\r\n"),
                  http_get("/b"), http_ok("\x1b\x03", "Content-Encoding: br\r\n"), http_get("/c"),
                  http_ok("not gzip", "Content-Encoding: gzip\r\n")});
    CHECK(rig.take_text({"resp_body"}) ==
          R"({"password":"[token]","padding":"aaaaaaa; [br-encoded body]; [gzip-encoded body])");
}

TEST_CASE("captured HTTP/1: a long pipeline loses headers before it loses requests") {
    TrackerRig rig({.detail = capture::Detail::values, .redact = false});
    for (int i = 0; i < 500; ++i)
        rig.play(http_get("/a", "X: " + std::string(1000, 'x') + "\r\nY: " + std::string(1000, 'y') + "\r\n"));
    for (int i = 0; i < 500; ++i)
        rig.play(http_ok(""));
    const std::vector<CapturedRow> rows = rig.take();
    REQUIRE(rows.size() == 500);
    CHECK(rows[0].at("req_headers") == R"({"...":"..."})");
}

TEST_CASE("captured HTTP/1: the size of a chunked body excludes the framing in a gap") {
    std::string response = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    for (int i = 0; i < 20; ++i)
        response += "7d0\r\n" + std::string(2000, 'a') + "\r\n";
    response += "11\r\n" + std::string(17, 'a') + "\r\n0\r\n\r\n";
    TrackerRig rig;
    for (size_t copied = 4050; copied < 4080; ++copied, rig.next_socket()) {
        rig.play_all({http_get("/a"), from_server(response.substr(0, copied), response.size() - copied)});
        rig.close();
        CHECK(rig.take_text({"resp_body_size"}) == "40017");
    }
}

TEST_CASE("captured HTTP/1: requests without a response fail at the close") {
    for (const auto side : {capture::Sender::client, capture::Sender::server}) {
        TrackerRig rig;
        rig.side = side;
        rig.play_all({http_get("/a"), http_get("/b"), http_get("/c"), http_ok("a")});
        rig.close();
        CHECK(rig.take_text({"resp_status", "resp_message", "latency"}) ==
              "200 OK 3000; 0 Connection closed before response 3000; 0 Connection closed before response 2000");
        CHECK(rig.requests == std::vector<std::string>{"GET shop /a false", "GET shop /b true", "GET shop /c true"});
    }
}

TEST_CASE("captured HTTP/1: a missing response that is not the server's error is no failure") {
    TrackerRig rig;
    rig.play_all({http_get("/a"), http_ok("a")});
    SUBCASE("an idle connection") {}
    SUBCASE("a request on a connection that the server had closed") {
        rig.now_ns += 5'000'000'000;
        rig.play(http_get("/b"));
    }
    SUBCASE("a request after the client's own announced close") {
        rig.play_all({from_client("GET /b HTTP/1.1\r\nConnection: close\r\n\r\n"), http_ok("b"), http_get("/c")});
    }
    SUBCASE("a pipelined request after the announced close") {
        rig.play_all({http_get("/b"), http_get("/c"), http_ok("b", "Connection: close\r\n")});
    }
    SUBCASE("a gap") {
        rig.play_all({http_get("/b"), from_server("", 100)});
    }
    SUBCASE("a gap in the previous response") {
        rig.play_all({http_get("/b"), http_get("/c"), from_server("HTTP/1.1 200 OK\r\n", 100)});
    }
    SUBCASE("a dropped event") {
        rig.play(http_get("/b"));
        rig.last_drop_ns = rig.now_ns;
    }
    SUBCASE("expired state") {
        rig.play(http_get("/b"));
        rig.tracker.flush(rig.now_ns += 7'200'000'000'000);
    }
    rig.close();
    for (const CapturedRow& row : rig.take())
        CHECK(row.at("resp_status") == "200");
}

TEST_CASE("captured HTTP/1: headers are the same whether their lines arrive whole or byte by byte") {
    const std::string names[] = {"A",
                                 "",
                                 "HOST",
                                 "Cookie",
                                 "X-Auth",
                                 "TraceParent",
                                 "Content-Type",
                                 " folded",
                                 "a\"b",
                                 "X-Hub-Signature-256",
                                 std::string(257, 'n')};
    const std::string ends[] = {"", "", "", "json", " ", "\t", "\"", "\\", "\r", "\xc3\xa9", "\xff", "\x7f", ":"};
    std::mt19937 random(25);
    TrackerRig rig;
    for (int round = 0; round < 60; ++round) {
        std::string headers;
        for (size_t count = round == 0 ? 250 : random() % 12; count > 0; --count) {
            headers += names[random() % std::size(names)] + ":";
            headers.append(random() % 3, ' ');
            headers.append(random() % 50 == 0 ? 1000 + random() % 40 : random() % 40, 'v');
            headers += ends[random() % std::size(ends)];
            headers += random() % 10 == 0 ? "\n" : "\r\n";
        }
        CAPTURE(headers);
        const auto replay = [&](size_t piece_bytes) {
            rig.play_all({http_get("/", headers), http_ok("")}, piece_bytes);
            return rig.take_text({"req_headers", "content_type"}) + std::exchange(rig.requests, {}).at(0);
        };
        CHECK(replay(SIZE_MAX) == replay(1));
    }
}

TEST_CASE("captured HTTP/1: a busy connection reuses its buffers until a flush, which keeps a pending request") {
    TrackerRig rig;
    rig.play_all({http_get("/a"), http_ok("")});
    rig.tracker.flush(rig.now_ns);
    const uint64_t idle_bytes = rig.tracker.stats().memory_bytes;
    rig.play_all({http_get("/b"), http_ok("{}", "Content-Type: application/json\r\n"), http_get("/c"), http_ok(""),
                  http_get("/d")});
    rig.tracker.flush(rig.now_ns);
    rig.play(http_ok("d"));
    CHECK(rig.take_text({"req_path", "resp_body", "content_type"}) == "/a  0; /b {} 1; /c  0; /d d 0");
    CHECK(rig.tracker.stats().memory_bytes > idle_bytes);
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.tracker.stats().memory_bytes == idle_bytes);
}

TEST_CASE("captured HTTP/1: an empty line may precede the first request") {
    CHECK(replay_http({from_client("\r\n" + http_get("/a").bytes), http_ok("1")}) == "GET /a 200 1 1");
}

TEST_CASE("captured HTTP/1: the bodies of Vault's unseal and secret paths are redacted") {
    TrackerRig rig;
    rig.play_all({from_client("PUT /v1/sys/unseal HTTP/1.1\r\nContent-Length: 11\r\n\r\n{\"key\":\"a\"}"),
                  http_ok("{}"), http_get("/v1/secret/data/db"), http_ok(R"({"a":"b"})"), http_get("/v1/sys/health"),
                  http_ok("{}")});
    CHECK(rig.take_text({"req_body", "resp_body"}) == "[token] [token];  [token];  {}");
}

TEST_CASE("captured HTTP/1: a submitted code is redacted only at a login endpoint") {
    TrackerRig rig;
    for (const std::string body :
         {R"({"code":"a"})", "code=a&b=c", "key=a", "--b\r\nContent-Disposition: form-data; name=\"code\"\r\n\r\na"}) {
        for (const std::string path : {"/two-factor/backup", "/countries"})
            rig.play_all(
                {from_client(fmt::format("POST {} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", path, body.size(), body)),
                 http_ok("")});
        CHECK(rig.take_text({"req_body"}) == "[token]; " + body);
    }
}
