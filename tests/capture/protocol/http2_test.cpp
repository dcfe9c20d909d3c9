#include "base/bytes.h"
#include "capture/protocol/hpack.h"
#include "capture/protocol/http2_frames.h"
#include "capture/protocol/http_grpc_body.h"
#include "capture/protocol/http_message.h"
#include "support/tracker_rig.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::tests;
using std::string_literals::operator""s;
using capture::Http2Frame;

namespace {

constexpr int HTTP2_LAST = Http2Frame::end_headers | Http2Frame::end_stream;

std::string h2_frame(Http2Frame::Type type, int flags, uint32_t stream_id, const std::string& payload) {
    std::string out;
    put_be32(out, static_cast<uint32_t>(payload.size() << 8) | type);
    out += static_cast<char>(flags);
    put_be32(out, stream_id);
    return out + payload;
}

/// A GET whose other fields are given in HPACK.
Transfer h2_get(uint32_t stream_id, const std::string& fields) {
    return from_client(h2_frame(Http2Frame::headers, HTTP2_LAST, stream_id, "\x82\x86" + fields));
}

/// A path that is added to the dynamic table.
std::string h2_path(const std::string& path) {
    return std::string{'\x44', static_cast<char>(path.size())} + path;
}

Transfer h2_ok(uint32_t stream_id, int flags = HTTP2_LAST) {
    return from_server(h2_frame(Http2Frame::headers, flags, stream_id, "\x88"));
}

}  // namespace

TEST_CASE("HPACK: the requests of RFC 7541, C.4 are decoded") {
    capture::HpackDecoder decoder;
    const auto decode = [&](std::string_view block) {
        std::string out;
        CHECK(decoder.decode(block, [&](auto name, auto value) { out += fmt::format("{}={} ", name, value); }));
        return out;
    };
    CHECK(decode("\x82\x86\x84\x41\x8c\xf1\xe3\xc2\xe5\xf2\x3a\x6b\xa0\xab\x90\xf4\xff") ==
          ":method=GET :scheme=http :path=/ :authority=www.example.com ");
    CHECK(decode("\xbe\x58\x86\xa8\xeb\x10\x64\x9c\xbf") == ":authority=www.example.com cache-control=no-cache ");
    CHECK_FALSE(decoder.decode("\x41\x84\xff\xff\xff\xff", [](auto, auto) {}));
    CHECK(decode("\xbe\x58\x86\xa8\xeb\x10\x64\x9c\xbf\xbe") == "= cache-control=no-cache cache-control=no-cache ");
}

TEST_CASE("captured HTTP/2: with an unknown HPACK table, calls are counted and later entries are learned") {
    TrackerRig rig;
    const std::string unknown_name = "\x7f\x05\x07hunter2";
    rig.play_all({from_client(h2_frame(Http2Frame::ping, 0, 0, "12345678") + h2_get(41, "\xc3\xc0").bytes), h2_ok(41),
                  h2_get(43, h2_path("/new") + unknown_name), h2_ok(43), h2_get(45, "\xbf\xbe\xc5"), h2_ok(45)});
    CHECK(rig.take_text({"req_path", "resp_status", "req_headers"}) ==
          R"([unknown] 200 {":method":"GET",":scheme":"http"}; )"
          R"(/new 200 {":method":"GET",":scheme":"http",":path":"/new"}; )"
          R"(/new 200 {":method":"GET",":scheme":"http",":path":"/new"})");
}

TEST_CASE("captured HTTP/2: after a lost header block, a path is unknown and not another's") {
    TrackerRig rig;
    rig.play_all({h2_get(1, h2_path("/a")), h2_ok(1)});
    rig.lose(h2_get(3, h2_path("/b")));
    rig.play_all({h2_ok(3), h2_get(5, "\xbe"), h2_ok(5)});
    CHECK(rig.take_text({"req_path"}) == "/a; [unknown]");
    CHECK(rig.tracker.stats().discarded_exchanges == 1);
}

TEST_CASE("captured HTTP/2: padding, priority, CONTINUATION, 103, a push promise and a gap in DATA") {
    const int first_flags = Http2Frame::end_stream | Http2Frame::padded | Http2Frame::has_priority;
    const std::string data = h2_frame(Http2Frame::data, Http2Frame::padded, 1, "\2abcdef\0\0"s);
    const std::vector<Transfer> transfers = {
        from_client(std::string(capture::HTTP2_PREFACE) +
                    h2_frame(Http2Frame::headers, first_flags, 1, "\1\0\0\0\0\7\x82\x86\x44\2/\0"s) +
                    h2_frame(Http2Frame::continuation, Http2Frame::end_headers, 1, "a")),
        from_server(h2_frame(Http2Frame::headers, Http2Frame::end_headers, 1, "\x08\003103") +
                    h2_frame(Http2Frame::push_promise, Http2Frame::end_headers, 1, "\0\0\0\2\x40\1k\1v"s) +
                    h2_frame(Http2Frame::headers, Http2Frame::end_headers, 1, "\x88\xbe")),
        from_server(data.substr(0, 12), data.size() - 12),
        from_server(h2_frame(Http2Frame::data, Http2Frame::end_stream, 1, "g"))};
    TrackerRig rig;
    for (size_t piece_bytes = 1; piece_bytes < 70; ++piece_bytes) {
        rig.next_socket();
        rig.play_all(transfers, piece_bytes);
        CHECK(rig.take_text({"req_path", "resp_headers", "resp_body", "resp_body_size"}) ==
              R"(/a {":status":"200","k":"v"} ab 7)");
    }
}

TEST_CASE("captured HTTP/2: a response whose end was in a gap is reported after a silence") {
    TrackerRig rig;
    rig.play_all({h2_get(1, h2_path("/large")), from_server(h2_ok(1, Http2Frame::end_headers).bytes, 100'000)});
    rig.play_all({h2_get(3, h2_path("/a")), h2_ok(3)});
    rig.now_ns += 1'000'000'000;
    SUBCASE("at the next event") {
        rig.play(h2_get(5, "\x84"));
    }
    SUBCASE("on an idle connection") {
        rig.tracker.flush(rig.now_ns);
    }
    CHECK(rig.take_text({"req_path", "resp_status", "latency"}) == "/a 200 1000; /large 200 1000");
}

TEST_CASE("captured HTTP/2: RST_STREAM ends a request, which fails if it has no response") {
    TrackerRig rig;
    rig.play_all({h2_get(1, "\x84"), h2_get(3, "\x84"), from_server(h2_frame(Http2Frame::reset, 0, 3, "\0\0\0\2"s)),
                  from_client(h2_frame(Http2Frame::reset, 0, 1, "\0\0\0\x08"s))});
    CHECK(rig.take_text({"resp_status", "resp_message", "latency"}) ==
          "0 RST_STREAM INTERNAL_ERROR 1000; 0 RST_STREAM CANCEL 3000");
    CHECK(rig.requests == std::vector<std::string>{"GET  / true", "GET  / true"});
    rig.play(h2_ok(1));  // sent before the server read the reset
    CHECK(rig.tracker.stats().discarded_exchanges == 0);
}

TEST_CASE("captured HTTP/2: a client that closes a stream after the whole body has not failed") {
    TrackerRig rig;
    const std::string ok_with_length = "\x88\x0f\x0d\x01";
    for (const auto& [id, body] : {std::pair{1U, "ab"}, {3U, "a"}})
        rig.play_all({h2_get(id, "\x84"),
                      from_server(h2_frame(Http2Frame::headers, Http2Frame::end_headers, id, ok_with_length + "2")),
                      from_server(h2_frame(Http2Frame::data, 0, id, body)),
                      from_client(h2_frame(Http2Frame::reset, 0, id, "\0\0\0\5"s))});
    CHECK(rig.take_text({"resp_status", "resp_message"}) == "200 ; 200 RST_STREAM STREAM_CLOSED");
    CHECK(rig.requests == std::vector<std::string>{"GET  / false", "GET  / true"});
}

TEST_CASE("captured HTTP/2: a whole body without END_STREAM has one row before the connection closes") {
    TrackerRig rig;
    const std::string ok_with_length = "\x88\x0f\x0d\x01";
    for (const auto& [id, body] : {std::pair{1U, "ab"}, {3U, "a"}})
        rig.play_all({h2_get(id, "\x84"),
                      from_server(h2_frame(Http2Frame::headers, Http2Frame::end_headers, id, ok_with_length + "2")),
                      from_server(h2_frame(Http2Frame::data, 0, id, body))});
    rig.now_ns += 2'000'000'000;
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.take_text({"resp_status", "resp_body_size"}) == "200 2");
    rig.play(from_server(h2_frame(Http2Frame::data, Http2Frame::end_stream, 1, "")));
    CHECK(rig.requests.size() == 1);
}

TEST_CASE("captured HTTP/2: a gRPC stream that is canceled at its deadline has failed") {
    TrackerRig rig;
    for (const auto& [id, timeout] : {std::pair{1U, "100m"}, {3U, "100S"}}) {
        rig.play_all({h2_get(id, "\x84\0\x0cgrpc-timeout\4"s + timeout), h2_ok(id, Http2Frame::end_headers)});
        rig.now_ns += 99'000'000;
        rig.play(from_client(h2_frame(Http2Frame::reset, 0, id, "\0\0\0\x08"s)));
    }
    CHECK(rig.take_text({"resp_message"}) == "DEADLINE_EXCEEDED; RST_STREAM CANCEL");
    CHECK(rig.requests == std::vector<std::string>{"GET  / true", "GET  / false"});
}

TEST_CASE("captured HTTP/2: a reset with NO_ERROR at the gRPC deadline is a cancellation too") {
    TrackerRig rig;
    rig.play_all({h2_get(1, "\x84\0\x0cgrpc-timeout\4"s + "100m"), h2_ok(1, Http2Frame::end_headers)});
    rig.now_ns += 99'000'000;
    rig.play(from_client(h2_frame(Http2Frame::reset, 0, 1, "\0\0\0\0"s)));
    CHECK(rig.take_text({"resp_message"}) == "DEADLINE_EXCEEDED");
}

TEST_CASE("captured HTTP/2: at the memory limit, headers and bodies are dropped before streams") {
    TrackerRig rig({.detail = capture::Detail::values, .redact = false});
    const auto run = [&](uint32_t streams) {
        rig.next_socket();
        for (uint32_t id = 1; id < 2 * streams; id += 2)
            rig.play_all({h2_get(id, "\x84"), from_client(h2_frame(Http2Frame::data, 0, id, std::string(2000, 'x')))});
        CHECK(rig.tracker.stats().memory_bytes < capture::PARSER_BYTES_MAX);
        for (uint32_t id = 1; id < 2 * streams; id += 2)
            rig.play(h2_ok(id));
        rig.close();
        return rig.take().size();
    };
    CHECK(run(1000) == 1000);
    const size_t rows = run(2000);
    CHECK(rows >= 1000);
    CHECK(rows + rig.tracker.stats().discarded_exchanges == 2000);
}

TEST_CASE("gRPC bodies: several, compressed, truncated and non-Protobuf messages") {
    CHECK(capture::grpc_body_text("\0\0\0\0\x44\x0a\x40"s + std::string(64, '\xff') + "\x10\1", 100) ==
          "1: [binary] 2: 1");
    CHECK(capture::grpc_body_text("\0\0\0\0\2\x08\1\1\0\0\0\1x\0\0\0\0\2{}"s, 100) == "1: 1\n[compressed message]\n{}");
    CHECK(capture::grpc_body_text("\0\0\0\1\0\x12\x40\x0a\x20long"s, 100) == R"(2 { 1: "long)");
}

TEST_CASE("captured HTTP/2: a stream without a response fails at the close, unless it is excused") {
    TrackerRig rig;
    rig.play_all({h2_get(1, "\x84"), h2_get(3, "\x84")});
    std::string expected;
    SUBCASE("both fail") {
        expected = "0 Connection closed before response 2000; 0 Connection closed before response 1000";
    }
    SUBCASE("a graceful GOAWAY") {
        rig.play(from_server(h2_frame(Http2Frame::goaway, 0, 0, "\0\0\0\1\0\0\0\0"s)));
        expected = "0 Connection closed before response 3000";
    }
    SUBCASE("a gap") {
        rig.play(from_server("", 100));
    }
    SUBCASE("a dropped event") {
        rig.last_drop_ns = rig.now_ns;
    }
    rig.close();
    CHECK(rig.take_text({"resp_status", "resp_message", "latency"}) == expected);
}

TEST_CASE("captured gRPC: map entries, binary fields and binary metadata with a secret name are redacted") {
    const std::string entry = "\0\0\0\0\x0c\x0a\x0a\x0a\x05token\x12\x01z"s;
    CHECK(capture::grpc_body_text(entry, 100) == R"(1 { 1: "token" 2: "[token]" })");
    CHECK(capture::grpc_body_text(entry, 100, false) == R"(1 { 1: "token" 2: "z" })");
    CHECK(capture::grpc_body_text("\0\0\0\0\x0b\x0a\x09\x81\xa5token\xa1z"s, 100) == R"(1: "[token]")");
    capture::HttpMessage message;
    message.add_header("auth-token-bin", "z", {});
    CHECK(message.headers == R"({"auth-token-bin":"[token]"})");
}

TEST_CASE("captured HTTP/2: an unknown HTTP or gRPC status is marked as such") {
    TrackerRig rig;
    rig.play_all({h2_get(41, "\x84"), from_server(h2_frame(Http2Frame::headers, HTTP2_LAST, 41, "\xc0")),
                  h2_get(43, "\x84\x0f\x10\020application/grpc"), h2_ok(43, Http2Frame::end_headers),
                  from_server(h2_frame(Http2Frame::headers, HTTP2_LAST, 43, "\xc1"))});
    CHECK(rig.take_text({"resp_status", "resp_message"}) == "-1 [unknown]; 200 [unknown]");
    CHECK(rig.requests.empty());
}

TEST_CASE("captured HTTP/2: the size of a body includes the DATA frames in a gap") {
    TrackerRig rig;
    const std::string frame = h2_frame(Http2Frame::data, 0, 1, std::string(16384, 'a'));
    rig.play(h2_get(1, "\x84"));
    SUBCASE("from the size of the gap") {
        rig.play_all({h2_ok(1, Http2Frame::end_headers), from_server(frame.substr(0, 100), 2 * frame.size()),
                      from_server(frame.substr(100), 9 + 848)});
    }
    SUBCASE("from content-length") {
        rig.play_all({from_server(h2_frame(Http2Frame::headers, Http2Frame::end_headers, 1, "\x88\x0f\x0d\00550000")),
                      from_server(frame, 90'000)});
    }
    rig.play(from_server(h2_frame(Http2Frame::data, Http2Frame::end_stream, 1, "")));
    CHECK(rig.take_text({"resp_body_size"}) == "50000");
}

TEST_CASE("captured HTTP/2: a gRPC call whose trailers were in a gap has an unknown status") {
    TrackerRig rig;
    rig.play_all({h2_get(1, "\x84\0\014content-type\020application/grpc"s),
                  from_server(h2_ok(1, Http2Frame::end_headers).bytes, 100'000)});
    rig.close();
    CHECK(rig.take_text({"resp_status", "resp_message"}) == "200 [unknown]");
}

TEST_CASE("captured HTTP/2: parsing resumes after a gap although no read begins at a frame") {
    for (const char filler : {'\0', '\1', 'a'}) {
        TrackerRig rig;
        std::string responses;
        for (uint32_t id = 1; id < 40; id += 2) {
            rig.play(h2_get(id, "\x84"));
            responses += h2_ok(id, Http2Frame::end_headers).bytes +
                         h2_frame(Http2Frame::data, 0, id, std::string(8192, filler)) +
                         h2_frame(Http2Frame::data, Http2Frame::end_stream, id, std::string(1000, filler));
        }
        rig.play_all({from_server(responses.substr(0, 100), 19'900), from_server(responses.substr(20'000))}, 4000);
        CHECK(rig.losses.contains(table::TableId::http_events));
        rig.close();
        CHECK(rig.take().size() >= 18);
    }
}

TEST_CASE("captured HTTP/2: a gap warns only if it can hide a request") {
    TrackerRig rig;
    rig.play_all({h2_get(1, "\x84"), from_client("", 100'000),
                  from_server(h2_ok(1, Http2Frame::end_headers).bytes, 100'000), h2_get(3, "\x84"), h2_ok(3)});
    CHECK(rig.losses.empty());
    rig.play(from_client("", 100));
    SUBCASE("its response") {
        rig.play(h2_ok(5));
    }
    SUBCASE("the next request") {
        rig.play(h2_get(7, "\x84"));
    }
    CHECK(rig.losses.contains(table::TableId::http_events));
}

TEST_CASE("captured gRPC: a stream fails if its server closes the connection, or its client does at the deadline") {
    for (const capture::Sender side : {capture::Sender::client, capture::Sender::server}) {
        TrackerRig rig;
        rig.side = side;
        const auto close = [&](capture::Sender first, int64_t after_ns) {
            rig.next_socket();
            rig.play_all({h2_get(1, "\x84\x0f\x10\020application/grpc\0\x0cgrpc-timeout\0021S"s),
                          h2_ok(1, Http2Frame::end_headers)});
            rig.now_ns += after_ns;
            rig.socket.error = first == side ? 0 : ECONNRESET;
            rig.close();
            return rig.take_text({"resp_message"});
        };
        CHECK(close(capture::Sender::server, 0) == "UNAVAILABLE");
        CHECK(close(capture::Sender::client, 0).empty());
        CHECK(close(capture::Sender::client, 990'000'000) == "DEADLINE_EXCEEDED");
        CHECK(rig.requests == std::vector<std::string>{"GET  / true", "GET  / false", "GET  / true"});
    }
}

TEST_CASE("captured gRPC-Web: the status is read from a header or from the trailers in the body") {
    TrackerRig rig;
    for (const std::string& rest :
         {"Grpc-Status: 13\r\nContent-Length: 0\r\n\r\n"s,
          "Content-Length: 27\r\n\r\n\0\0\0\0\0\x80\0\0\0\x11grpc-status: 14\r\n"s, "Content-Length: 0\r\n\r\n"s})
        rig.play_all({from_client("POST / HTTP/1.1\r\n\r\n"),
                      from_server("HTTP/1.1 200 OK\r\nContent-Type: application/grpc-web+proto\r\n" + rest)});
    CHECK(rig.take_text({"resp_message"}) == "INTERNAL; UNAVAILABLE; [unknown]");
    CHECK(rig.requests == std::vector<std::string>{"POST  / true", "POST  / true"});
    const std::string head = "HTTP/1.1 200 OK\r\nContent-Type: application/grpc-web\r\nContent-Length: 2016\r\n\r\n" +
                             std::string(2000, 'x');
    for (const char* rest : {"grpc-status:13\r\n", "grpc-status:0\n"})
        rig.play_all({from_client("POST / HTTP/1.1\r\n\r\n"), from_server(head + rest)});
    rig.socket.error = ECONNRESET;
    rig.close();
    CHECK(rig.take_text({"resp_message"}) == "INTERNAL; UNAVAILABLE");
}

TEST_CASE("captured gRPC: a call whose content type and trailers are unreadable has an unknown status") {
    TrackerRig rig;
    rig.play_all({h2_get(1, "\x84\x0f\x10\020application/grpc"), h2_ok(1),
                  from_client(h2_frame(Http2Frame::headers, HTTP2_LAST, 3, "\x83\xc1")),
                  from_server(h2_frame(Http2Frame::headers, HTTP2_LAST, 3, "\x88\xc1"))});
    CHECK(rig.take().back().at("resp_message") == "[unknown]");
}

TEST_CASE("captured gRPC: a stream of any number of messages is recognized without its content type") {
    const auto message_of = [](const std::string& body) {
        TrackerRig rig;
        rig.play_all({from_client(h2_frame(Http2Frame::headers, Http2Frame::end_headers, 41, "\x83\x86\xc1") +
                                  h2_frame(Http2Frame::data, 0, 41, body)),
                      h2_ok(41, Http2Frame::end_headers),
                      from_server(h2_frame(Http2Frame::headers, HTTP2_LAST, 41, "\xc1"))});
        return rig.take().at(0).at("resp_message");
    };
    for (std::string body; body.size() < 5000; body += body + "\0\0\0\0\4\x0a\2hi"s)
        CHECK(message_of(body) == "[unknown]");
    CHECK(message_of("\0\0\0\0\1another format"s) == "");
}

TEST_CASE("captured HTTP/2: each body is redacted in both tables") {
    TrackerRig rig;
    for (const uint32_t id : {1U, 3U}) {
        rig.play_all({h2_get(id, "\x84"),
                      from_client(h2_frame(Http2Frame::data, 0, id, fmt::format("a={}&password=zzz", id))),
                      h2_ok(id, Http2Frame::end_headers),
                      from_server(h2_frame(Http2Frame::data, Http2Frame::end_stream, id, "ok"))});
        CHECK(rig.take_text({"req_body"}) == fmt::format("a={}&password=[token]", id));
        CHECK(rig.take_text({"body"}, table::TableId::http2_messages) == fmt::format("a={}&password=[token]; ok", id));
    }
}
