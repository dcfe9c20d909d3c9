#include "support/web_recordings.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::tests;
using table::TableId;

namespace {

/// Columns of the recording's rows, which must not depend on the observed side or on the size of the reads.
std::string replay_recording(const std::string& name, TableId table, std::initializer_list<std::string> columns) {
    const std::vector<Transfer> transfers = web_recording(name);
    TrackerRig rig;
    rig.play_all(transfers);
    const std::string whole = rig.take_text(columns, table);
    for (size_t piece_bytes = name == "node_http2" ? 39 : 1; piece_bytes <= 40; ++piece_bytes) {
        CAPTURE(piece_bytes);
        rig.next_socket();
        rig.side = piece_bytes % 2 == 0 ? capture::Sender::client : capture::Sender::server;
        rig.play_all(transfers, piece_bytes);
        REQUIRE(rig.take_text(columns, table) == whole);
    }
    CHECK(rig.tracker.stats().discarded_exchanges == 0);
    CHECK(rig.tracker.stats().parser_resets == 0);
    return whole;
}

std::string replay_web(const std::string& name) {
    return replay_recording(name, TableId::http_events,
                            {"major_version", "req_method", "req_path", "req_body", "resp_status", "resp_body"});
}

}  // namespace

TEST_CASE("recorded traffic: HTTP/1 of curl, Python and Go against Node") {
    CHECK(replay_web("curl_http") == "1 POST /login?token=[token] password=[token]&n=1 200 hello /login?token=[token]");
    CHECK(replay_web("python_http") == "1 HEAD /a  200 ; 1 PUT /b ping 200 hello /b");
    CHECK(replay_web("go_http") ==
          R"(1 POST /gzip ping 200 {"items":[1,2,3]}; 1 POST /missing ping 404 hello /missing)");
}

TEST_CASE("recorded traffic: HTTP/2 with prior knowledge") {
    CHECK(replay_web("curl_http2") ==
          "2 POST /login?token=[token] password=[token]&n=1 200 hello /login?token=[token]");
    CHECK(replay_web("go_http2") ==
          R"(2 POST /gzip ping 200 {"items":[1,2,3]}; 2 POST /missing ping 404 hello /missing)");
}

TEST_CASE("recorded traffic: Node's concurrent streams with padding and CONTINUATION") {
    CHECK(replay_web("node_http2") == "2 GET /a  200 hello /a; 2 GET /b  200 hello /b");
}

TEST_CASE("recorded traffic: the request of an h2c upgrade appears once") {
    CHECK(replay_web("curl_h2c_upgrade") == "2 GET /a  200 hello /a; 2 GET /missing  404 hello /missing");
}

TEST_CASE("recorded traffic: gRPC calls have their status and readable messages") {
    CHECK(replay_recording("python_grpc", TableId::http_events,
                           {"content_type", "req_path", "req_body", "resp_message", "resp_body"}) ==
          R"(2 /shop.Greeter/Greet 1: "ann" OK 1: "hello" 2 { 1: 7 }; )"
          R"(2 /shop.Greeter/Greet 1: "bob" OK 1: "hello" 2 { 1: 7 }; 2 /shop.Greeter/Fail  INTERNAL )");
    CHECK(replay_recording("python_grpc", TableId::http2_messages, {"stream_id", "body_size"}) ==
          "1 10; 1 16; 3 10; 3 16; 5 5; 5 0");

    TrackerRig rig;
    rig.play_all(web_recording("python_grpc"));
    CHECK(JsonView::parse(rig.take().at(0).at("resp_headers"))->string_or("grpc-status", "") == "0");
    REQUIRE(rig.requests.size() == 3);
    CHECK(rig.requests[0].ends_with("/shop.Greeter/Greet false"));
    CHECK(rig.requests[2].ends_with("/shop.Greeter/Fail true"));
}

TEST_CASE("recorded traffic: gRPC calls are counted when capture begins after the first") {
    const std::vector<Transfer> transfers = web_recording("python_grpc");
    const auto second_call = std::find_if(transfers.begin(), transfers.end(), [](const Transfer& one) {
        return one.bytes.find("\3bob") != one.bytes.npos;
    });
    TrackerRig rig;
    rig.play_all({second_call, transfers.end()});
    CHECK(rig.take_text({"content_type", "req_path", "req_body", "resp_status"}) ==
          R"(2 [unknown] 1: "bob" 200; 2 /shop.Greeter/Fail  200)");
}

TEST_CASE("recorded traffic: no column holds a credential") {
    for (const char* name : {"curl_http", "curl_http2", "go_http", "go_http2", "python_grpc"}) {
        for (const bool redact : {true, false}) {
            TrackerRig rig({.detail = capture::Detail::values, .redact = redact});
            rig.play_all(web_recording(name));
            const std::string text =
                rig.take_text({"req_headers", "req_path", "req_body", "resp_headers", "resp_body"}) +
                rig.take_text({"headers", "body"}, TableId::http2_messages);
            CAPTURE(text);
            CHECK((text.find("hunter2") == text.npos) == redact);
            CHECK((!redact || text.find("Basic") == text.npos));
        }
    }
}

TEST_CASE("recorded traffic: TLS handshakes") {
    const std::string hello = R"(22 {"extensions":{"server_name":["shop.test"],"alpn":["h2","http/1.1"]},"versions":)";
    const auto replay = [](const char* name) {
        return replay_recording(name, TableId::tls_events, {"req_type", "req_body", "resp_body"});
    };
    CHECK(replay("curl_tls1.2") ==
          hello + R"(["TLS 1.2"]} {"version":"TLS 1.2","cipher_suite":"0xc02c","alpn":"http/1.1"})");
    CHECK(replay("curl_tls1.3") ==
          hello + R"(["TLS 1.3","TLS 1.2","TLS 1.1","TLS 1.0"]} {"version":"TLS 1.3","cipher_suite":"0x1302"})");
}

TEST_CASE("recorded traffic: a rejected TLS handshake names the alert") {
    TrackerRig rig;
    rig.play_all({web_recording("curl_tls1.2")[0], from_server(std::string("\x15\3\3\0\2\2\x46", 7))});
    CHECK(rig.take_text({"resp_body"}, TableId::tls_events) == R"({"alert":"protocol_version"})");
}

TEST_CASE("recorded traffic: dig over TCP and UDP") {
    const std::string expected =
        R"({"queries":[{"name":"www.test","type":"A"}]} {"answers":[{"name":"www.test","type":"CNAME",)"
        R"("cname":"shop.test"},{"name":"shop.test","type":"A","addr":"192.0.2.7"}]}; )"
        R"({"queries":[{"name":"shop.test","type":"AAAA"}]} )"
        R"({"answers":[{"name":"shop.test","type":"AAAA","addr":"2001:db8::7"}]}; )"
        R"({"queries":[{"name":"shop.test","type":"MX"}]} )"
        R"({"answers":[{"name":"shop.test","type":"MX","target":"mail.test"}]}; )"
        R"({"queries":[{"name":"absent.test","type":"A"}]} {"answers":[]})";
    CHECK(replay_recording("dig_tcp", TableId::dns_events, {"req_body", "resp_body"}) == expected);

    TrackerRig rig;
    rig.socket.transport = capture::Transport::datagram;
    rig.play_all(web_recording("dig_udp"));
    CHECK(rig.take_text({"req_body", "resp_body"}, TableId::dns_events) == expected);
    CHECK(rig.host_names ==
          std::map<std::string, std::string>{{"192.0.2.7", "www.test"}, {"2001:db8::7", "shop.test"}});

    rig.play_all(web_recording("dig_udp"));
    const CapturedRow absent = rig.take(TableId::dns_events).at(3);
    const JsonView request = JsonView::parse(absent.at("req_header")).value();
    const JsonView response = JsonView::parse(absent.at("resp_header")).value();
    CHECK(request.int_or("txid", -1) == response.int_or("txid", -2));
    CHECK(request.int_or("rd", -1) == 1);
    CHECK(response.int_or("qr", -1) == 1);
    CHECK(response.int_or("rcode", -1) == 3);
    CHECK(absent.at("latency") == "1000");
}

TEST_CASE("recorded traffic: DNS responses may be reordered, queries repeated and pointers circular") {
    const std::vector<Transfer> dig = web_recording("dig_udp");
    TrackerRig rig;
    rig.socket.transport = capture::Transport::datagram;
    rig.play_all({dig[0], dig[2], dig[0], dig[3], dig[1], dig[1]});
    CHECK(rig.take_text({"latency"}, TableId::dns_events) == "2000; 4000");
    CHECK(rig.tracker.stats().discarded_exchanges == 1);

    Transfer circular = dig[1];
    const size_t pointer = circular.bytes.find("\xc0\x0c", 12);
    circular.bytes[pointer + 1] = static_cast<char>(pointer);
    rig.play_all({dig[0], circular});
    CHECK(rig.take_text({"resp_body"}, TableId::dns_events) == R"({"answers":[]})");
}

TEST_CASE("DNS notifications, updates and extended response codes have their rows") {
    tests::TrackerRig rig;
    rig.socket.transport = capture::Transport::datagram;
    const auto exchange = [&](char opcode_bits, char rcode, char extended_rcode) {
        const std::string rest("\0\1\0\0\0\0\0\1\1z\4test\0\0\6\0\1\0\0\x29\x10\0", 25);
        rig.next_socket();
        rig.play(tests::from_client(std::string("id") + opcode_bits + '\0' + rest + std::string(6, '\0')));
        rig.play(tests::from_server(std::string("id") + static_cast<char>(opcode_bits | 0x80) + rcode + rest +
                                    extended_rcode + std::string(5, '\0')));
    };
    exchange(0, 0, 1);
    CHECK(rig.take_text({"resp_header"}, TableId::dns_events).find(R"("rcode":16,)") != std::string::npos);
    exchange(0, 7, 1);
    exchange(4 << 3, 0, 0);
    exchange(5 << 3, 5, 0);
    CHECK(rig.requests == std::vector<std::string>{"SOA   true", "SOA   false", "NOTIFY   false", "UPDATE   true"});
}

TEST_CASE("recorded traffic: the peers of a busy DNS server do not evict a slow request") {
    const std::vector<Transfer> dig = web_recording("dig_udp");
    TrackerRig rig({.detail = capture::Detail::values, .buffer_bytes_max = 1 << 20});
    rig.side = capture::Sender::server;
    const capture::SocketEvent slow = rig.socket;
    rig.play(tests::from_client("GET /slow HTTP/1.1\r\n\r\n"));
    rig.next_socket();
    rig.socket.transport = capture::Transport::datagram;
    for (rig.socket.remote.port = 1; rig.socket.remote.port <= 1000; ++rig.socket.remote.port)
        rig.play_all({dig[0], dig[1]});
    CHECK(rig.tracker.stats().untracked_connections > 0);
    rig.socket = slow;
    rig.play(tests::from_server("HTTP/1.1 204 No Content\r\n\r\n"));
    CHECK(rig.take_text({"req_path"}) == "/slow");
    CHECK(rig.take(TableId::dns_events).size() == 1000);
}

TEST_CASE("a zone transfer of several messages has one row and no discarded exchange") {
    const auto message = [](char flags) {
        return std::string{0, 19, 0, 7, flags, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 'a', 0, 0, '\xfc', 0, 1};
    };
    TrackerRig rig;
    rig.play_all({from_client(message(0)), from_server(message('\x84')), from_server(message('\x84'))});
    CHECK(rig.take(TableId::dns_events).size() == 1);
    CHECK(rig.tracker.stats().discarded_exchanges == 0);
}

TEST_CASE("recorded traffic: a DNS query whose TCP connection closes is a failure") {
    TrackerRig rig;
    rig.play(web_recording("dig_tcp")[0]);
    rig.signal(capture::SocketEvent::Kind::close);
    CHECK(rig.take(TableId::dns_events).size() == 1);
}

TEST_CASE("recorded traffic: a DNS query that times out is a failure") {
    TrackerRig rig;
    rig.socket.transport = capture::Transport::datagram;
    rig.play(web_recording("dig_udp")[0]);
    std::string expected;
    SUBCASE("on an open socket") {
        rig.tracker.flush(rig.now_ns += 9'000'000'000);
        rig.tracker.flush(rig.now_ns += 1'000'000'000);
        expected = R"({"rcode":-1,"error":"timeout"} 10000000000)";
    }
    SUBCASE("at the close") {
        rig.now_ns += 1'000'000'000;
        expected = R"({"rcode":-1,"error":"timeout"} 1000001000)";
    }
    SUBCASE("or fails at once if its server is unreachable") {
        rig.signal(capture::SocketEvent::Kind::connect_failed);
        expected = R"({"rcode":-1,"error":"unreachable"} 1000)";
        CHECK(rig.take(TableId::connect_failures).empty());
    }
    SUBCASE("but not if it is canceled at once") {}
    SUBCASE("or if events were dropped") {
        rig.last_drop_ns = rig.now_ns += 1'000'000'000;
    }
    rig.close();
    CHECK(rig.take_text({"resp_header", "latency"}, TableId::dns_events) == expected);
    CHECK(rig.requests == std::vector<std::string>(expected.empty() ? 0 : 1, "A   true"));
}

TEST_CASE("an h2c upgrade keeps its request while the peers exchange their settings") {
    using enum capture::Sender;
    const std::string settings("\0\0\0\4\0\0\0\0\0", 9);
    const std::string acknowledgment("\0\0\0\4\1\0\0\0\0", 9);
    TrackerRig rig;
    rig.play_all({{client, "GET /a HTTP/1.1\r\nUpgrade: h2c\r\n\r\n"},
                  {server, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: h2c\r\n\r\n"},
                  {client, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings},
                  {server, settings + acknowledgment},
                  {client, acknowledgment},
                  {server, std::string("\0\0\1\1\5\0\0\0\1\x88", 10)}});
    CHECK(rig.take_text({"req_path", "resp_status"}) == "/a 200");
}

TEST_CASE("recorded traffic: a TLS handshake that does not complete has one row with the reason") {
    const auto outcome = [](const char* name, bool has_server_hello, const Transfer& last) {
        TrackerRig rig;
        for (int client_flights = 0; const Transfer& transfer : web_recording(name)) {
            if (transfer.sender == capture::Sender::client ? ++client_flights > 1 : !has_server_hello) break;
            rig.play(transfer);
        }
        rig.play(last);
        rig.close();
        return rig.take_text({"resp_body"}, TableId::tls_events);
    };
    const std::string hello = R"({"version":"TLS 1.3","cipher_suite":"0x1302",)";
    CHECK(outcome("curl_tls1.2", true, from_client({"\x15\3\3\0\2\2\x30", 7}))
              .ends_with(R"(,"client_alert":"unknown_ca"})"));
    CHECK(outcome("curl_tls1.3", true,
                  from_client(std::string("\x14\3\3\0\1\1\x17\3\3\0\x13", 11) + std::string(19, 'x'))) ==
          hello + R"("client_alert":"encrypted"})");
    CHECK(outcome("curl_tls1.3", true, {}) == hello + R"("error":"Connection closed during the handshake"})");
    CHECK(outcome("curl_tls1.3", false, {}) == R"({"error":"Connection closed before response"})");
    CHECK(outcome("curl_tls1.3", false, from_server("HTTP/1.1 400 Bad Request\r\n\r\n")) ==
          R"({"error":"The response is not TLS"})");
}

TEST_CASE(
    "recorded traffic: a padded TLS alert and a timeout are failures; early data and a spare connection are not") {
    TrackerRig rig;
    const std::vector<Transfer> recording = web_recording("curl_tls1.3");
    const Transfer record = from_client(std::string("\x17\3\3\0\x23", 5) + std::string(35, 'x'));
    const auto fails = [&](const std::vector<Transfer>& transfers, int64_t wait_ns) {
        rig.next_socket();
        rig.play_all(transfers);
        rig.now_ns += wait_ns;
        rig.close();
        CHECK(rig.take(TableId::tls_events).size() == 1);
        return std::exchange(rig.failures, 0) == 1;
    };
    CHECK(fails({recording[0], recording[1], record}, 0));
    CHECK(fails({recording[0]}, 1'000'000'000));
    CHECK_FALSE(fails({recording[0], record, recording[1]}, 1'000'000'000));
    CHECK_FALSE(fails({recording[0]}, 0));
}
