#include "support/heap_bytes.h"
#include "support/web_recordings.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;
using namespace belfry::tests;
using std::string_literals::operator""s;
using capture::Match;
using capture::Parser;
using capture::Sender;
using table::TableId;
using Kind = capture::SocketEvent::Kind;

namespace {

std::vector<Transfer> one_request() {
    return {from_client("GET /a HTTP/1.1\r\n\r\n"), from_server("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")};
}

std::string noise(std::mt19937& random, size_t size) {
    std::string out(size, '\0');
    for (char& c : out)
        c = static_cast<char>(random());
    return out;
}

/// A wrong guess that either rejects its input or waits forever.
template <Parser::State RESULT>
struct MistakenParser final : Parser {
    State feed(Sender, const capture::Chunk&, capture::ExchangeSink&) override { return RESULT; }
    [[nodiscard]] size_t memory_bytes() const override { return 0; }
    static std::unique_ptr<Parser> make(const capture::ParserOptions&) { return std::make_unique<MistakenParser>(); }
};

struct UnusedExchanges final : capture::ExchangeSink {
    void emit(const capture::Exchange&) override {}
    void count_discarded() override {}
};

}  // namespace

TEST_CASE("tracker: the role is inferred when the first byte is read alone") {
    TrackerRig rig;
    rig.side = Sender::server;
    rig.play_all({from_client("G"), from_client("ET /a HTTP/1.1\r\n\r\n"), one_request()[1]});
    CHECK(rig.take_text({"trace_role", "req_path", "latency"}) == "2 /a 2000");
}

TEST_CASE("tracker: a stale prefix does not hide the next request") {
    TrackerRig rig;
    rig.play(from_client("END OF"));
    rig.play_all(one_request());
    CHECK(rig.take_text({"req_method", "latency"}) == "GET 1000");
}

TEST_CASE("tracker: a known role rejects a message in the wrong direction") {
    TrackerRig rig;
    rig.socket.role = capture::Role::client;
    rig.play(from_server("GET /in-a-download HTTP/1.1\r\n\r\n"));
    rig.play_all(one_request());
    CHECK(rig.take_text({"trace_role", "req_path"}) == "1 /a");
}

TEST_CASE("tracker: a wrong guess is corrected") {
    const capture::ProtocolSpec http = capture::protocols()[0];
    REQUIRE(http.protocol == capture::Protocol::http);
    SUBCASE("at once when the parser rejects the bytes") {
        const capture::ProtocolSpec specs[] = {
            {capture::Protocol::mux, "mux", http.match, MistakenParser<Parser::State::lost>::make}, http};
        TrackerRig rig({.detail = capture::Detail::values}, specs);
        rig.play_all(one_request());
        CHECK(rig.take().size() == 1);
    }
    SUBCASE("after a few turns when the parser emits nothing") {
        const auto match = [](std::string_view bytes, auto) { return bytes == "?" ? Match::from_client : Match::no; };
        const capture::ProtocolSpec specs[] = {
            {capture::Protocol::mux, "mux", match, MistakenParser<Parser::State::parsing>::make}, http};
        TrackerRig rig({.detail = capture::Detail::values}, specs);
        rig.play(from_client("?"));
        for (int i = 0; i < 5; ++i)
            rig.play_all(one_request());
        CHECK(rig.take().size() == 3);
        CHECK(rig.tracker.stats().parser_resets == 1);
    }
}

TEST_CASE("tracker: plaintext is a second layer of a TLS connection, which may begin in mid-stream") {
    TrackerRig rig;
    rig.play_all({from_client("STARTTLS\r\n"), from_server("220 ready\r\n")});
    rig.play_all(web_recording("curl_tls1.3"));
    CHECK(rig.ignored == std::vector<uint64_t>{1});
    CHECK(rig.take(TableId::tls_events).size() == 1);
    for (const Transfer& transfer : one_request()) {
        rig.socket.decrypted = true;
        rig.play(transfer);
        rig.socket.decrypted = false;
        rig.play({transfer.sender, "", 100});
    }
    CHECK(rig.take_text({"encrypted", "req_path"}) == "1 /a");
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.take_text({"protocol", "ssl"}, TableId::conn_stats) == "1 1");
}

TEST_CASE("tracker: TLS whose handshake was missed is recognized and ignored") {
    std::mt19937 random(1);
    TrackerRig rig;
    for (int i = 0; i < 3; ++i)
        rig.play(from_client("\x17\3\3\0\x40"s + noise(random, 64)));
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.ignored.size() == 1);
    CHECK(rig.take_text({"protocol", "ssl"}, TableId::conn_stats) == "13 1");
}

TEST_CASE("tracker: an unknown protocol is ignored once, but a long download is not") {
    std::mt19937 random(2);
    TrackerRig rig;
    for (int i = 0; i < 100; ++i)
        rig.play_all({from_client(noise(random, 50)), from_server(noise(random, 50))});
    rig.next_socket();
    for (int i = 0; i < 1000; ++i)
        rig.play(from_server(noise(random, 50)));
    rig.play_all(one_request());
    CHECK(rig.take().size() == 1);
    rig.next_socket();
    rig.socket.transport = capture::Transport::datagram;
    for (uint16_t port = 1; port < 100; ++port) {
        rig.socket.remote.port = port;
        rig.play(from_server("requests:1|c"));
    }
    CHECK(rig.ignored == std::vector<uint64_t>{1, 3});
}

TEST_CASE("tracker: requests after a large response whose start was missed are captured") {
    TrackerRig rig;
    SUBCASE("because it predates capture") {}
    SUBCASE("because its events were lost") {
        rig.signal(Kind::open);
        rig.lose(one_request()[0]);
        rig.lose(one_request()[1]);
    }
    for (int i = 0; i < 5000; ++i)
        rig.play(from_server(std::string(50, 'x')));
    rig.play_all(one_request());
    CHECK(rig.ignored.empty());
    CHECK(rig.take().size() == 1);
}

TEST_CASE("tracker: window updates during a large HTTP/2 response do not end protocol inference") {
    TrackerRig rig;
    for (int i = 0; i < 100; ++i)
        rig.play_all({from_server(std::string(50, 'x')), from_client("\0\0\4\x08\0\0\0\0\0\0\0\x80\0"s)});
    CHECK(rig.ignored.empty());
}

TEST_CASE("tracker: a one-way stream of an unknown protocol is ignored early if its start was captured") {
    TrackerRig rig;
    rig.signal(Kind::open);
    const Transfer transfer = from_server(std::string(50, 'x'));
    int events = 0;
    for (; events < 5000 && rig.ignored.empty(); ++events)
        rig.play(transfer);
    CHECK(events == 4096);
    CHECK(rig.tracker.stats().ignored_sockets == 1);
}

TEST_CASE("tracker: an unconnected UDP socket keeps its peers apart") {
    const std::vector<Transfer> dig = web_recording("dig_udp");
    TrackerRig rig;
    rig.side = Sender::server;
    rig.socket.transport = capture::Transport::datagram;
    const auto play = [&](const char* peer, const Transfer& transfer) {
        rig.socket.remote = ip_endpoint(peer, 5353);
        rig.play(transfer);
    };
    play("10.0.0.7", dig[0]);
    play("fd00::8", dig[0]);  // the same query ID
    play("fd00::8", dig[1]);
    play("::ffff:10.0.0.7", dig[1]);
    CHECK(rig.take_text({"remote_addr", "trace_role", "latency"}, TableId::dns_events) ==
          "fd00::8 2 1000; 10.0.0.7 2 3000");
    CHECK(rig.tracker.stats().connections == 2);
    rig.close();
    CHECK(rig.tracker.stats().connections == 0);
}

TEST_CASE("tracker: an SRV answer has its priority, weight and port") {
    using std::string_literals::operator""s;
    const std::string question = "\2db\4test\0\0\x21\0\1"s;
    const std::string answer = "\xc0\x0c\0\x21\0\1\0\0\0\1\0\x08\0\1\0\2\x15\x38\xc0\x0c"s;
    TrackerRig rig;
    rig.socket.transport = capture::Transport::datagram;
    rig.play(from_client("\0\7\1\0\0\1\0\0\0\0\0\0"s + question));
    rig.play(from_server("\0\7\x81\x80\0\1\0\1\0\0\0\0"s + question + answer));
    CHECK(rig.take_text({"resp_body"}, TableId::dns_events) ==
          R"({"answers":[{"name":"db.test","type":"SRV","priority":1,"weight":2,"port":5432,"target":"db.test"}]})");
}

TEST_CASE("tracker: a Unix socket that a child inherits belongs to the child") {
    TrackerRig rig;
    rig.side = Sender::server;
    rig.socket.role = capture::Role::server;
    rig.socket.local = rig.socket.remote = {.family = AF_UNIX};
    rig.signal(Kind::open);
    rig.socket.upid = table::make_upid(1, 101, 6);
    rig.play_all(one_request());
    rig.close();
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.take_text({"upid", "remote_addr", "remote_port"}) == "101 unix 0");
    CHECK(rig.take_text({"upid", "addr_family", "conn_open", "conn_close"}, TableId::conn_stats) == "101 1 1 1");
    CHECK(rig.take(TableId::tcp_stats_events).empty());
}

TEST_CASE("tracker: conn_stats accumulates per peer, and tcp_stats_events is per interval") {
    TrackerRig rig;
    const auto flush = [&] {
        rig.tracker.flush(rig.now_ns);
        return rig.take_text({"remote_port", "conn_open", "conn_close", "conn_active", "bytes_sent", "bytes_recv"},
                             TableId::conn_stats);
    };
    rig.side = Sender::server;
    rig.play_all(one_request());
    rig.close();
    rig.next_socket();
    ++rig.socket.remote.port;
    rig.play_all(one_request());
    rig.socket.retransmitted_segments = 3;
    rig.signal(Kind::retransmit);
    CHECK(flush() == "0 2 1 1 76 38");
    CHECK(rig.take_text({"remote_port", "tx", "rx", "retransmits"}, TableId::tcp_stats_events) ==
          "80 38 19 0; 81 38 19 3");
    CHECK(flush().empty());

    rig.lose(from_server("12345"));
    rig.play(from_server("", 10));
    CHECK(flush() == "0 2 1 1 91 38");
    CHECK(rig.take_text({"tx", "rx", "retransmits"}, TableId::tcp_stats_events) == "15 0 0");

    rig.close();
    CHECK(flush() == "0 2 2 0 91 38");
    rig.now_ns += 7'200'000'000'000;
    CHECK(flush().empty());
    CHECK(rig.tracker.stats().memory_bytes == 0);
}

TEST_CASE("tracker: each protocol of a peer has its own conn_stats counters") {
    TrackerRig rig;
    rig.play_all(one_request());
    rig.close();
    rig.tracker.flush(rig.now_ns);
    rig.next_socket();
    rig.play(from_client("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.take_text({"protocol", "conn_open", "bytes_sent"}, TableId::conn_stats) == "1 1 19; 2 1 24");
}

TEST_CASE("tracker: conn_active follows a connection whose protocol is inferred after its first report") {
    TrackerRig rig;
    const auto flush = [&](std::string_view one, std::string_view other) {
        rig.tracker.flush(rig.now_ns);
        const std::string rows =
            rig.take_text({"protocol", "conn_open", "conn_close", "conn_active"}, TableId::conn_stats);
        CAPTURE(rows);
        CHECK((rows == fmt::format("{}; {}", one, other) || rows == fmt::format("{}; {}", other, one)));
    };
    rig.signal(Kind::open);
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.take_text({"protocol", "conn_active"}, TableId::conn_stats) == "0 1");
    rig.play_all(one_request());
    flush("0 1 0 0", "1 0 0 1");
    rig.now_ns += 1'200'000'000'000;  // neither row expires while the connection is open
    flush("0 1 0 0", "1 0 0 1");
    rig.close();
    flush("0 1 1 0", "1 0 0 0");
}

TEST_CASE("tracker: a failed connect is a row and not a connection") {
    TrackerRig rig;
    rig.socket.error = ECONNREFUSED;
    rig.signal(Kind::open);
    rig.signal(Kind::connect_failed);
    rig.close();
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.take_text({"remote_addr", "remote_port", "errno", "error"}, TableId::connect_failures) ==
          "10.0.0.2 80 111 Connection refused");
    CHECK(rig.take(TableId::conn_stats).empty());
}

TEST_CASE("tracker: a flood of connections evicts the least recently used within the budget") {
    constexpr uint64_t BUDGET_BYTES = 256 << 10;
    TrackerRig rig({.detail = capture::Detail::values, .redact = false, .buffer_bytes_max = BUDGET_BYTES});
    rig.socket.role = capture::Role::client;
    for (uint16_t i = 2; i < 1000; ++i) {
        rig.socket.socket_id = rig.socket.remote.port = i;
        rig.play(one_request()[0]);
        rig.socket.socket_id = rig.socket.remote.port = 1;
        rig.play(from_client(i == 2 ? "GET /busy HTTP/1.1\r\n" : "A: b\r\n"));
        REQUIRE(rig.tracker.stats().memory_bytes <= BUDGET_BYTES);
    }
    rig.play_all({from_client("\r\n"), one_request()[1]});
    CHECK(rig.take_text({"req_path"}) == "/busy");
    const capture::TrackerStats stats = rig.tracker.stats();
    CHECK(stats.untracked_connections + stats.connections == 999);
    CHECK(stats.discarded_exchanges == stats.evictions);
    CHECK(stats.dropped_conn_stats > 0);
}

TEST_CASE("tracker: a connection whose parser state is evicted is counted once") {
    constexpr uint64_t BUDGET_BYTES = 256 << 10;
    TrackerRig rig({.detail = capture::Detail::values, .redact = false, .buffer_bytes_max = BUDGET_BYTES});
    const auto flush = [&] {
        rig.tracker.flush(rig.now_ns);
        return rig.take_text({"conn_open", "conn_close", "conn_active", "bytes_sent"}, TableId::conn_stats);
    };
    for (uint64_t i = 0; i < 600; ++i) {
        rig.socket.socket_id = i % 200;
        rig.play_all(one_request());
        REQUIRE(rig.tracker.stats().memory_bytes <= BUDGET_BYTES);
    }
    CHECK(rig.tracker.stats().evictions > 0);
    CHECK(rig.take().size() == 600);
    CHECK(flush() == "200 0 200 11400");
    for (rig.socket.socket_id = 0; rig.socket.socket_id < 200; rig.next_socket())
        rig.close();
    CHECK(flush() == "200 200 0 11400");
    CHECK(rig.tracker.stats().connections == 0);
}

TEST_CASE("tracker: an idle connection stays open unless its close may have been dropped") {
    TrackerRig rig;
    const auto flush_after_hours = [&] {
        rig.tracker.flush(rig.now_ns += 7'200'000'000'000);
        rig.tracker.flush(rig.now_ns);
        return rig.take_text({"conn_open", "conn_close", "conn_active"}, TableId::conn_stats);
    };
    for (int i = 0; i < 2; ++i) {
        rig.play_all(one_request());
        rig.tracker.flush(rig.now_ns);
        rig.take(TableId::conn_stats);
        CHECK(flush_after_hours() == "1 0 1");
    }
    CHECK(rig.take().size() == 2);
    rig.last_drop_ns = rig.now_ns;
    CHECK(flush_after_hours() == "1 1 0");
}

TEST_CASE("tracker: its memory estimate is close to the heap in use") {
    for (const std::string name : {"go_http", "python_grpc", "dig_tcp"}) {
        const std::vector<Transfer> transfers = web_recording(name);
        TrackerRig rig({.detail = capture::Detail::values, .redact = false});
        const uint64_t before = heap_bytes();
        for (int i = 0; i < 50; ++i, rig.next_socket())
            rig.play_all(transfers);
        for (const TableId table : {TableId::http_events, TableId::http2_messages, TableId::dns_events})
            rig.take(table);
        std::vector<std::string>().swap(rig.requests);
        CAPTURE(name);
        CHECK(heap_bytes() - before < rig.tracker.stats().memory_bytes * 5 / 4);
    }
}

TEST_CASE("protocol inference: random bytes match no protocol") {
    std::mt19937 random(3);
    for (int round = 0; round < 3000; ++round) {
        const std::string bytes = noise(random, 16 + random() % 200);
        for (const capture::ProtocolSpec& spec : capture::protocols())
            for (const auto transport : {capture::Transport::stream, capture::Transport::datagram})
                if (spec.match(bytes, transport) > Match::need_more) FAIL(spec.name, " matches in round ", round);
    }
}

TEST_CASE("protocol parsers: repeated and damaged messages stay within the memory limit") {
    std::mt19937 random(4);
    UnusedExchanges sink;
    for (const char* name : {"go_http", "curl_h2c_upgrade", "node_http2", "python_grpc", "dig_tcp", "curl_tls1.3"}) {
        const std::vector<Transfer> transfers = web_recording(name);
        for (const capture::ProtocolSpec& spec : capture::protocols()) {
            std::unique_ptr<Parser> parser;
            size_t peak_bytes = 0;
            for (size_t round = 0; round < 100; ++round) {
                Transfer transfer = transfers[(round < 30 ? round : random()) % transfers.size()];
                if (random() % 4 == 0) transfer.bytes[random() % transfer.bytes.size()] = static_cast<char>(random());
                if (random() % 16 == 0) transfer.bytes = noise(random, 500);
                if (!parser) parser = spec.make({.body_bytes_max = 16 << 10});
                const Parser::State state = parser->feed(transfer.sender, {.bytes = transfer.bytes}, sink);
                peak_bytes = std::max(peak_bytes, parser->memory_bytes());
                if (state != Parser::State::parsing) parser.reset();
            }
            CHECK_MESSAGE(peak_bytes <= capture::PARSER_BYTES_MAX, spec.name);
        }
    }
}

TEST_CASE("tracker: a row whose end is noticed late has that time, so that a schedule finds it") {
    TrackerRig rig;
    rig.play_all(
        {from_client("GET / HTTP/1.1\r\n\r\n"), from_server("HTTP/1.1 500 Error\r\nContent-Length: 9\r\n\r\nab")});
    rig.now_ns += 7200'000'000'000;
    SUBCASE("at the close") {
        rig.close();
    }
    SUBCASE("at a timeout") {
        rig.tracker.flush(rig.now_ns);
    }
    CHECK(rig.take_text({"time_", "latency"}) == fmt::format("{} 1000", rig.now_ns));
}

TEST_CASE("tracker: binary data in a body is omitted, but text with some invalid bytes is not") {
    TrackerRig rig;
    const auto stored = [&](const std::string& body) {
        rig.play_all({from_client("GET / HTTP/1.1\r\n\r\n"),
                      from_server(fmt::format("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{}", body.size(), body))});
        return rig.take_text({"resp_body"});
    };
    CHECK(stored("password=zzz&file=" + std::string(200, '\xff')) == "password=[token]&file=[binary]");
    CHECK(stored("\1\2zzz" + std::string(200, '\xff') + "password") == "[binary]");
    CHECK(stored("u:zzz\xe9@tcp(h)/" + std::string(200, '\xff')) == "u:[binary]");
    std::string text;
    while (text.size() < 200)
        text += "查询";
    CHECK(stored('\xe9' + text) == "\uFFFD" + text);
}
