#include "fleet/fan_out.h"

#include "fleet/channel_message.h"
#include "fleet/fleet_fixture.h"
#include "fleet/response_tracker.h"
#include "fleet/task_runner.h"
#include "support/cluster_links.h"

#include <future>

namespace belfry::fan_out_test {
namespace {

using fleet::ChannelMessage;
using Kind = ChannelMessage::Kind;

struct FanOutFixture : tests::FleetFixture {
    fleet::Hub hub;
    fleet::FanOut fan_out{{.clock = clock, .catalog = *definitions, .hub = hub}};

    std::shared_ptr<http::WebSocket> connect(const std::string& name, const std::string& tenant = "default") {
        REQUIRE(registry->receive(tenant, heartbeat_of(name), "").ok());
        return hub.attach(tenant, heartbeat_of(name).agent.id);
    }

    /// "name=body" or "name!error" for each agent.
    std::string gather(const std::function<void()>& agents, uint64_t memory_bytes_max = 1 << 20) {
        query::Budget budget({.memory_bytes_max = memory_bytes_max}, clock);
        const auto stream = fan_out.start({.tenant = "default", .body = "task", .timeout_ms = 5'000}, budget);
        agents();
        const auto responses = fleet::read_all(*stream);
        if (!responses.ok()) return std::string(to_string(responses.error().code));
        std::string out;
        for (const fleet::NodeResponse& response : *responses)
            out +=
                response.name + (response.body.ok() ? "=" + *response.body : "!" + response.body.error().message) + ";";
        return out;
    }
};

/// The kind and the call of each message that the server has sent since the last look.
std::vector<std::pair<Kind, uint64_t>> sent_to(http::WebSocket& socket) {
    bool closes = false;
    std::vector<http::SocketMessage> messages;
    REQUIRE_FALSE(http::SocketReader(1 << 20, http::SocketPeer::server).read(socket.take(&closes), messages));
    std::vector<std::pair<Kind, uint64_t>> out;
    out.reserve(messages.size());
    for (const http::SocketMessage& message : messages)
        out.emplace_back(ChannelMessage::decode(message.bytes)->kind, ChannelMessage::decode(message.bytes)->call);
    return out;
}

void respond(const http::WebSocket& socket, const ChannelMessage& message) {
    socket.receive({http::SocketMessage::Kind::binary, message.encode()});
}

TEST_CASE("a frozen agent delays a task only until its timeout, and is told to cancel it") {
    FanOutFixture f;
    const auto quick = f.connect("quick");
    const auto frozen = f.connect("frozen");
    f.connect("gone")->detach();
    uint64_t call = 0;
    CHECK(f.gather([&] {
        call = sent_to(*quick).at(0).second;
        respond(*quick, {Kind::chunk, call, "a"});
        respond(*frozen, {Kind::chunk, call, "half"});
        respond(*quick, {Kind::chunk, call, "b"});
        respond(*quick, {Kind::done, call});
        respond(*quick, {Kind::chunk, call, "late"});
        f.clock.advance_ms(5'000);
    }) == "frozen!no complete response within 5s;gone!it is not connected;quick=ab;");
    CHECK(sent_to(*frozen) == std::vector<std::pair<Kind, uint64_t>>{{Kind::task, call}, {Kind::cancel, call}});
    CHECK(sent_to(*quick).empty());
}

TEST_CASE("another tenant's agent neither receives a task nor can respond to it, even under the same ID") {
    FanOutFixture f;
    const auto own = f.connect("edge");
    const auto foreign = f.connect("edge", "other");
    CHECK(f.gather([&] {
        const uint64_t call = sent_to(*own).at(0).second;
        respond(*foreign, {Kind::chunk, call, "forged"});
        respond(*foreign, {Kind::done, call});
        respond(*own, {Kind::failed, call, "out of memory"});
    }) == "edge!out of memory;");
    CHECK(sent_to(*foreign).empty());
    CHECK_FALSE(f.fan_out.reaches_other_nodes("third", true));
}

TEST_CASE("a task ends early when a channel closes or its responses exceed the query's memory") {
    FanOutFixture f;
    auto socket = f.connect("edge");
    CHECK(f.gather(
              [&] {
                  respond(*socket, {Kind::chunk, sent_to(*socket).at(0).second, std::string(2'000, 'x')});
              },
              1'000) == "exhausted");
    CHECK(f.gather([&] { socket = f.connect("edge"); }) == "edge!its connection closed during the query;");
}

TEST_CASE("a task that its sender abandons is canceled on the other cluster nodes") {
    FanOutFixture f;
    tests::LinkedNode one({.cluster = "c", .node = 1, .name = "n1", .version = "1"});
    tests::LinkedNode two({.cluster = "c", .node = 2, .name = "n2", .version = "1"});
    one.links().set_peers({{2, two.address()}});
    REQUIRE(tests::eventually([&] { return one.is_linked_to(2); }));
    std::promise<void> started;
    std::promise<bool> canceled;
    const fleet::TaskHandler endless = [&](const fleet::NodeTask& task, const fleet::ResponseWriter&) {
        started.set_value();
        canceled.set_value(tests::eventually([&] { return task.cancelled->load(); }));
        return Status();
    };
    const fleet::FanOut relay({f.clock, *f.definitions, f.hub, &two.links(), {}, endless});
    const fleet::FanOut sender({f.clock, *f.definitions, f.hub, &one.links()});
    query::Budget budget({}, f.clock);
    auto stream = sender.start({.tenant = "default", .timeout_ms = 600'000, .includes_servers = true}, budget);
    started.get_future().wait();
    stream.reset();
    CHECK(canceled.get_future().get());
}

TEST_CASE("a relay streams a response that exceeds the memory of both nodes") {
    constexpr size_t CHUNK_BYTES = 300'000;
    constexpr size_t TOTAL_BYTES = 10 * CHUNK_BYTES;
    const query::BudgetLimits limits{.memory_bytes_max = 2 * CHUNK_BYTES};
    FanOutFixture f;
    tests::LinkedNode one({.cluster = "c", .node = 1, .name = "n1", .version = "1"});
    tests::LinkedNode two({.cluster = "c", .node = 2, .name = "n2", .version = "1"});
    one.links().set_peers({{2, two.address()}});
    two.links().set_peers({{1, one.address()}});
    REQUIRE(tests::eventually([&] { return one.is_linked_to(2) && two.is_linked_to(1); }));
    std::atomic<size_t> read_bytes{0};
    const fleet::TaskHandler lockstep = [&](const fleet::NodeTask&, const fleet::ResponseWriter& write) -> Status {
        for (size_t sent = 0; sent < TOTAL_BYTES && tests::eventually([&] { return read_bytes == sent; });
             sent += CHUNK_BYTES)
            TRY(write(std::string(CHUNK_BYTES, 'x')));
        return {};
    };
    const fleet::FanOut relay({f.clock, *f.definitions, f.hub, &two.links(), limits, lockstep});
    const fleet::FanOut sender({f.clock, *f.definitions, f.hub, &one.links()});
    query::Budget budget(limits, f.clock);
    const auto stream = sender.start({.tenant = "default", .timeout_ms = 600'000, .includes_servers = true}, budget);
    for (auto chunks = stream->next().value(); !chunks.empty(); chunks = stream->next().value())
        for (const fleet::NodeResponse& chunk : chunks)
            read_bytes += chunk.body.value().size();
    CHECK(read_bytes == TOTAL_BYTES);
}

TEST_CASE("an agent that is asked through two cluster nodes has one response") {
    fleet::ResponseTracker tracker;
    tracker.expect_node({.id = "a"});
    tracker.expect_relay(1);
    tracker.expect_relay(2);
    std::string seen;
    const auto arrive = [&](uint32_t route, const fleet::NodeResponse& arrived) {
        for (const fleet::NodeResponse& chunk : tracker.accept({{route, arrived}}))
            seen += chunk.body.ok() ? *chunk.body : "!" + chunk.body.error().message;
    };
    arrive(1, {.id = "a", .is_last = false});
    SUBCASE("the old channel fails before the new one is listed") {
        arrive(1, {.id = "a", .body = Error(Code::unavailable, "closed")});
        arrive(2, {.id = "a", .body = std::string("new")});
        CHECK(seen == "new");
    }
    SUBCASE("both deliver, and the first relay fails") {
        arrive(1, {.id = "a", .body = std::string("old"), .is_last = false});
        arrive(2, {.id = "a", .body = std::string("new")});
        arrive(1, {.body = Error(Code::unavailable, "lost")});
        CHECK(seen == "old!lost");
    }
    SUBCASE("a batch arrives after its relay has timed out") {
        arrive(1, {.body = Error(Code::timeout, "late")});
        arrive(1, {.id = "a", .body = std::string("old"), .is_last = false});
        arrive(2, {});
        CHECK(seen == "!late");
    }
    CHECK(tracker.finished());
}

TEST_CASE("an agent splits a long response into chunks, and cancels a task that waits to send") {
    const EventFlag has_output;
    std::promise<Status> endless;
    const fleet::TaskHandler handler = [&](const fleet::NodeTask& task, const fleet::ResponseWriter& write) {
        Status sent = write(std::string(100'000, task.addition[0]));
        while (task.body == "endless" && sent.ok())
            sent = write(std::string(100'000, 'e'));
        if (task.body == "endless") endless.set_value(sent);
        return sent;
    };
    const auto task = [](uint64_t call, std::string_view body) {
        std::string payload;
        put_varint(payload, 1'000);
        put_sized(payload, body);
        return ChannelMessage{Kind::task, call, payload + "x"}.encode();
    };
    fleet::TaskRunner runner(handler, has_output);
    runner.receive(task(1, "once"));
    std::string body;
    for (bool is_done = false; !is_done;) {
        REQUIRE(has_output.wait(60'000));
        has_output.clear();
        for (const std::string& bytes : runner.take()) {
            const ChannelMessage message = *ChannelMessage::decode(bytes);
            CHECK(message.payload.size() <= fleet::CHANNEL_CHUNK_BYTES);
            body += message.payload;
            is_done = message.kind == Kind::done;
        }
    }
    CHECK(body == std::string(100'000, 'x'));
    has_output.clear();
    runner.receive(task(2, "endless"));
    REQUIRE(has_output.wait(60'000));
    runner.receive(ChannelMessage{Kind::cancel, 2}.encode());
    CHECK_FALSE(endless.get_future().get().ok());
}

}  // namespace
}  // namespace belfry::fan_out_test
