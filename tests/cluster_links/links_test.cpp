#include "cluster/links/links.h"

#include "cluster/links/link.h"
#include "cluster/links/node_address.h"
#include "cluster/links/stats.h"
#include "net/sniff.h"
#include "support/cluster_links.h"

#include <doctest/doctest.h>

#include <mutex>

namespace belfry::cluster {
namespace {

using tests::eventually;
using tests::LinkedNode;

Greeting greeting_of(NodeId node) {
    return {.cluster = "c", .node = node, .name = fmt::format("n{}", node), .version = "1"};
}

/// What has arrived, in order.
struct Inbox {
    std::mutex mutex;
    std::vector<std::string> messages;
    Transport::Receive receiver() {
        return [this](NodeId from, const std::string& message) {
            const std::lock_guard lock(mutex);
            messages.push_back(
                fmt::format("{}:{}", from, message.size() > 100 ? std::to_string(message.size()) : message));
        };
    }
    size_t size() {
        const std::lock_guard lock(mutex);
        return messages.size();
    }
};

TEST_CASE("nodes that share the secret exchange messages in order, and calls") {
    LinkedNode one(greeting_of(1));
    LinkedNode two(greeting_of(2));
    Inbox inbox;
    two.links().on_message(Channel::own_log, inbox.receiver());
    two.links().rpc_server().set_handler(Call::status, [](NodeId from, const std::string& body) -> Result<std::string> {
        if (body == "bad") return make_error(Code::conflict, "no");
        return fmt::format("{} says {}", from, body.size());
    });
    one.links().set_peers({{1, one.address()}, {2, two.address()}});
    REQUIRE(eventually([&] { return one.is_linked_to(2); }));
    for (int i = 0; i < 100; ++i)
        one.links().send(2, Channel::own_log, std::to_string(i));
    one.links().send(2, Channel::own_log, std::string(3'000'000, 'x'));
    one.links().send(2, Channel::own_log, "end");
    REQUIRE(eventually([&] { return inbox.size() == 102; }));
    for (size_t i = 0; i < 100; ++i)
        CHECK(inbox.messages[i] == fmt::format("1:{}", i));
    CHECK(inbox.messages[100] == "1:3000000");
    CHECK(one.links().call(2, Call::status, std::string(1'000'000, 'y'), 5'000).value() == "1 says 1000000");
    CHECK(one.links().call(2, Call::status, "bad", 5'000).error().code == Code::conflict);
    CHECK(one.links().call(2, Call::copy_read, "", 5'000).error().code == Code::unavailable);
    CHECK(one.links().call(9, Call::status, "", 5'000).error().code == Code::unavailable);
    // the other direction has a connection of its own
    two.links().set_peers({{1, one.address()}});
    CHECK(eventually([&] { return two.is_linked_to(1); }));
    two.links().on_message(Channel::own_log, nullptr);
    one.links().send(2, Channel::own_log, "to nobody");
    CHECK(one.links().call(2, Call::status, "", 5'000).ok());
    CHECK(inbox.size() == 102);
}

TEST_CASE("keepalives hold an idle link open") {
    LinkedNode one(greeting_of(1));
    LinkedNode two(greeting_of(2));
    one.links().set_peers({{2, two.address()}});
    REQUIRE(eventually([&] { return one.is_linked_to(2) && one.links().states()[0].round_trip_ms >= 0; }));
    const uint64_t lost = links_lost_total.at({"2"}).value();
    for (int64_t idle_ms = 0; idle_ms <= Link::SILENCE_MS + Link::PING_MS; idle_ms += Link::PING_MS) {
        const uint64_t wanted = link_received_bytes_total.value() + 2 * PIECE_HEADER_BYTES;
        REQUIRE(eventually([&] { return link_received_bytes_total.value() >= wanted; }));
    }
    CHECK(links_lost_total.at({"2"}).value() == lost);
}

TEST_CASE("a node with another secret learns nothing and says nothing") {
    LinkedNode one(greeting_of(1));
    LinkedNode stranger(greeting_of(2), "another secret of thirty-two bytes");
    stranger.links().set_peers({{1, one.address()}});
    REQUIRE(eventually([&] { return !stranger.error_of(1).empty(); }));
    CHECK(!stranger.is_linked_to(1));
    // somebody who speaks TLS but knows no secret, or no TLS at all
    tests::RawClient plain(one.address().port);
    plain.send(std::string(net::LINK_PREFACE) + "GET / HTTP/1.1\r\n\r\n");
    std::string rest;
    CHECK(plain.closed_by_peer(&rest));
    CHECK(rest.size() < 10);  // an alert of TLS
}

TEST_CASE("nodes of different clusters, and one at another's address, are refused with the reason") {
    LinkedNode one(greeting_of(1));
    Greeting other = greeting_of(2);
    other.cluster = "d";
    LinkedNode two(other);
    two.links().set_peers({{1, one.address()}});
    CHECK(eventually([&] { return two.error_of(1).find("different clusters") != std::string::npos; }));
    LinkedNode three(greeting_of(3));
    three.links().set_peers({{2, one.address()}});
    CHECK(eventually([&] { return three.error_of(2).find("reached node 1") != std::string::npos; }));
    LinkedNode old([] {
        Greeting greeting = greeting_of(4);
        greeting.formats = {7, 9};
        return greeting;
    }());
    old.links().set_peers({{1, one.address()}});
    CHECK(eventually([&] { return old.error_of(1).find("no wire format in common") != std::string::npos; }));
}

TEST_CASE("a link comes back when the other node does") {
    LinkedNode one(greeting_of(1));
    auto two = std::make_unique<LinkedNode>(greeting_of(2));
    const net::Address address = two->address();
    one.links().set_peers({{2, address}});
    REQUIRE(eventually([&] { return one.is_linked_to(2); }));
    two.reset();
    REQUIRE(eventually([&] { return !one.is_linked_to(2); }));
    CHECK(one.links().call(2, Call::status, "", 5'000).error().code == Code::unavailable);
    LinkedNode again(greeting_of(2));
    one.links().set_peers({{2, again.address()}});
    CHECK(eventually([&] { return one.is_linked_to(2); }));
}

TEST_CASE("a clone of a connected node is rejected with the reason until the original is gone") {
    LinkedNode one(greeting_of(1));
    auto two = std::make_unique<LinkedNode>(greeting_of(2));
    one.links().set_peers({{2, two->address()}});
    REQUIRE(eventually([&] { return one.is_linked_to(2); }));
    Greeting cloned = greeting_of(2);
    cloned.address = "127.0.0.1:1";
    LinkedNode clone(cloned);
    clone.links().set_peers({{1, one.address()}});
    CHECK(eventually([&] { return clone.error_of(1).find("duplicate node") != std::string::npos; }));
    CHECK(one.links().states().front().address == two->address());
    two.reset();
    CHECK(eventually([&] { return one.links().states().front().address.to_string() == cloned.address; }));
}

TEST_CASE("a node's DNS name is resolved again when it has moved") {
    auto two = std::make_unique<LinkedNode>(greeting_of(2));
    std::atomic<uint16_t> port = two->address().port;
    const auto resolve = [&](const net::Address&) -> Result<std::vector<net::Address>> {
        return std::vector<net::Address>{{"127.0.0.1", port}};
    };
    const auto one = Links::start({.clock = system_clock(),
                                   .secret = std::string(LinkedNode::SECRET),
                                   .self = greeting_of(1),
                                   .call_threads = 1,
                                   .resolve = resolve})
                         .value();
    one->set_peers({{2, parse_node_address("two.example:2353").value()}});
    REQUIRE(eventually([&] { return one->states().front().open; }));
    Greeting moved = greeting_of(2);
    moved.name = "moved";
    const LinkedNode elsewhere(moved);
    port = elsewhere.address().port;
    two.reset();
    CHECK(eventually([&] { return one->states().front().open && one->states().front().greeting.name == "moved"; }));
}

TEST_CASE("a node address is an IP address or a DNS name, with a port") {
    CHECK(parse_node_address("belfry-0.svc:2353").value() == net::Address{"belfry-0.svc", 2353});
    CHECK(parse_node_address("[::1]:2353").value() == net::Address{"::1", 2353});
    for (const char* bad : {"", "name", "name:", "name:70000", "a b:1", "http://a:1"})
        CHECK_MESSAGE(!parse_node_address(bad).ok(), bad);
}

TEST_CASE("a node that wants to join may ask for that only") {
    LinkedNode member(greeting_of(1));
    const auto echo = [](NodeId from, const std::string& body) -> Result<std::string> {
        return std::to_string(from) + body;
    };
    member.links().rpc_server().set_handler(Call::join, echo);
    member.links().rpc_server().set_handler(Call::status, echo);
    LinkedNode fresh(Greeting{.version = "1"});
    fresh.links().set_peers({{Links::ASKED, member.address()}});
    REQUIRE(eventually([&] { return fresh.is_linked_to(Links::ASKED); }));
    CHECK(fresh.links().call(Links::ASKED, Call::join, "!", 5'000).value() == "0!");
    CHECK(!fresh.links().call(Links::ASKED, Call::status, "!", 5'000).ok());
}

TEST_CASE("a node that has a majority still searches the seeds for a peer that it has never reached") {
    const LinkedNode two(greeting_of(2));
    const LinkedNode three(greeting_of(3));
    const auto one = Links::start({.clock = system_clock(),
                                   .secret = std::string(LinkedNode::SECRET),
                                   .self = greeting_of(1),
                                   .seeds = {three.address()}})
                         .value();
    const auto open_links = [&] { return std::ranges::count(one->states(), true, &LinkState::open); };
    one->set_peers({{2, two.address()}});
    REQUIRE(eventually([&] { return open_links() == 1; }));
    one->set_peers({{2, two.address()}, {3, two.address()}});
    CHECK(eventually([&] { return open_links() == 2; }));
}

}  // namespace
}  // namespace belfry::cluster
