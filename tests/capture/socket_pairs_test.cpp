#include "capture/socket_pairs.h"

#include "support/tracker_rig.h"

#include <doctest/doctest.h>

namespace belfry::socket_pairs_test {
namespace {

using namespace capture;
using std::string_literals::operator""s;
using tests::ip_endpoint;

/// The client is process 1 and the server process 2.
struct TwoEnds : tests::TrackerRig {
    SocketEvent client{.socket_id = 1,
                       .upid = table::make_upid(1, 1, 5),
                       .local = ip_endpoint("127.0.0.1", 40000),
                       .remote = ip_endpoint("127.0.0.1", 80)};
    SocketEvent server{
        .socket_id = 2, .upid = table::make_upid(1, 2, 5), .local = client.remote, .remote = client.local};
    std::vector<tests::Transfer> transfers = {tests::from_client("GET / HTTP/1.1\r\n\r\n"),
                                              tests::from_server("HTTP/1.1 204 OK\r\n\r\n")};
    table::TableId table = table::TableId::http_events;

    void use_nat() {
        server.local = ip_endpoint("172.17.0.2", 8080);
        server.remote = ip_endpoint("172.17.0.1", 123);
    }
    void use_dns() {
        const std::string question = "\0\1\0\0\0\0\0\0\2ok\4test\0\0\1\0\1"s;
        transfers = {tests::from_client("ab\1\0"s + question), tests::from_server("ab\x81\x80" + question)};
        client.transport = server.transport = Transport::datagram;
        table = table::TableId::dns_events;
    }
    void select(Sender end) {
        side = end;
        socket = end == Sender::client ? client : server;
    }
    void open(Sender end) {
        select(end);
        socket.role = end == Sender::client ? Role::client : Role::server;
        signal(SocketEvent::Kind::open);
    }
    void exchange(Sender end) {
        select(end);
        play_all(transfers);
    }
    /// The server's events overtake the client's.
    std::string pairs() {
        exchange(Sender::server);
        exchange(Sender::client);
        std::map<std::string, std::string> peers;
        for (const tests::CapturedRow& row : take(table))
            peers[row.at("trace_role")] += row.at("remote_upid");
        return peers["1"] + " " + peers["2"];
    }
};

TEST_CASE("the two ends of a connection name each other") {
    TwoEnds rig;
    SUBCASE("by their addresses") {}
    SUBCASE("by their sequence numbers behind NAT") {
        rig.use_nat();
        rig.client.initial_sequences = {700, UINT32_MAX};
        rig.server.initial_sequences = {0, 700};
    }
    SUBCASE("by their DNS query behind NAT") {
        rig.use_nat();
        rig.use_dns();
    }
    SUBCASE("on a Unix socket that is accepted before connect returns") {
        rig.client.local = rig.server.remote = {AF_UNIX, 0, {1}};
        rig.client.remote = rig.server.local = {AF_UNIX, 0, {2}};
        rig.open(Sender::server);
        rig.open(Sender::client);
    }
    SUBCASE("after another process has accepted it") {
        rig.open(Sender::client);
        const table::Uint128 worker = std::exchange(rig.server.upid, table::make_upid(1, 3, 5));
        rig.open(Sender::server);
        rig.server.upid = worker;
    }
    SUBCASE("if both have TLS plaintext") {
        rig.open(Sender::client);
        rig.open(Sender::server);
        rig.client.decrypted = rig.server.decrypted = true;
    }
    SUBCASE("on the port of an earlier client that was not captured") {
        rig.exchange(Sender::server);
        rig.close();
        CHECK(rig.take_text({"remote_upid"}) == "0");
        ++rig.server.socket_id;
        rig.open(Sender::client);
        rig.open(Sender::server);
    }
    CHECK(rig.pairs() == "2 1");
}

TEST_CASE("the ends of different connections do not name each other") {
    TwoEnds rig;
    SUBCASE("on the loopback of two network namespaces") {
        rig.server.netns_inode = 7;
    }
    SUBCASE("with other addresses and no sequence numbers") {
        rig.use_nat();
    }
    SUBCASE("in a process that forwards a DNS query") {
        rig.use_dns();
        rig.client.upid = rig.server.upid;
    }
    CHECK(rig.pairs() == "0 0");
}

TEST_CASE("a peer whose traffic is encrypted or spliced is named, but has no row") {
    TwoEnds rig;
    rig.open(Sender::client);
    rig.open(Sender::server);
    SUBCASE("encrypted") {
        rig.server.decrypted = true;
    }
    SUBCASE("spliced") {
        rig.select(Sender::client);
        rig.play(tests::from_client("", 18));
    }
    SUBCASE("decrypted only after its request") {
        rig.client.decrypted = rig.server.decrypted = true;
        rig.select(Sender::client);
        rig.play(rig.transfers[1]);
    }
    rig.exchange(Sender::server);
    CHECK(rig.requests.empty());
    rig.tracker.advance(rig.now_ns + SocketPairs::LATE_EVENT_NS);
    CHECK(rig.requests.size() == 1);
    CHECK(rig.take_text({"req_path", "remote_upid", "remote_traced"}) == "/ 1 0");
}

TEST_CASE("a request without a response has a row at its client") {
    TwoEnds rig;
    const auto rows = [&] { return rig.take_text({"trace_role", "resp_status", "remote_traced"}); };
    const auto transfer_request = [&](Sender end) {
        rig.select(end);
        rig.play(rig.transfers[0]);
    };
    rig.open(Sender::client);
    SUBCASE("if it gives up in the accept backlog") {
        transfer_request(Sender::client);
        rig.close();
        rig.open(Sender::server);
        rig.exchange(Sender::server);
        CHECK(rows() == "1 0 0; 2 204 1");
    }
    SUBCASE("from the time at which it is killed") {
        transfer_request(Sender::client);
        rig.tracker.on_process(
            {.kind = ProcessEvent::Kind::exit, .time_ns = rig.now_ns + 7, .upid = rig.client.upid, .signal = 9});
        rig.close();
        CHECK(rig.take_text({"resp_status", "latency"}) == "0 7");
    }
    SUBCASE("if the server crashes on a connection that was idle") {
        rig.open(Sender::server);
        CHECK(rig.pairs() == "2 1");
        rig.now_ns += 2'000'000'000;
        transfer_request(Sender::client);
        transfer_request(Sender::server);
        rig.close();
        rig.select(Sender::client);
        rig.close();
        CHECK(rows() == "2 0 1; 1 0 1");
    }
}

TEST_CASE("a datagram that is received without its address belongs to the last destination") {
    TwoEnds rig;
    rig.use_dns();
    rig.select(Sender::client);
    rig.play(rig.transfers[0]);
    rig.socket.remote = {.family = AF_INET};
    rig.play(rig.transfers[1]);
    CHECK(rig.take_text({"remote_port", "latency"}, rig.table) == "80 1000");
}

}  // namespace
}  // namespace belfry::socket_pairs_test
