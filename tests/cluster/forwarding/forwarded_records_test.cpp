#include "cluster/forwarding/forwarded_records.h"

#include "support/memory_log.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

/// A node that follows and one that leads, with one log, and the link between them.
struct Nodes {
    std::unique_ptr<queue::Queue> queue =
        queue::Queue::open(std::make_unique<tests::MemoryLog>(std::make_shared<tests::MemoryLog::Disk>()),
                           system_clock(),
                           {.disk_reserve_bytes = 0})
            .value();
    Leadership follows;
    const Leadership leads;  // as one that is alone
    bool asks = true;        // reach the leader
    bool answers = true;     // come back
    RecordForwarder leader{{.queue = *queue, .clock = system_clock(), .leadership = leads, .ask_leader = nullptr}};
    RecordForwarder follower{{.queue = *queue,
                              .clock = system_clock(),
                              .leadership = follows,
                              .ask_leader = [this](const std::string& bytes) -> Result<std::string> {
                                  if (!asks) return make_error(Code::unavailable, "no link");
                                  Result<std::string> answer = leader.take(bytes);
                                  return answers ? std::move(answer) : make_error(Code::timeout, "no answer");
                              }}};

    Nodes() {
        follows.share([] { return false; });
    }
    Result<uint64_t> write(RecordForwarder& path, std::string payload) {
        return path.write({.topic = static_cast<uint32_t>(queue::Topic::logs),
                           .payload = std::move(payload),
                           .decoded = std::make_shared<int>()});
    }
    std::string log() {
        std::string out;
        for (const auto& record : queue->read(static_cast<uint32_t>(queue::Topic::logs), 0, 0, 1 << 20).value())
            out += std::string(record->payload) + " ";
        return out;
    }
};

TEST_CASE("a node's records stand in the log of the one that leads, equal ones too") {
    Nodes nodes;
    CHECK(nodes.write(nodes.follower, "a").value() == 0);
    CHECK(nodes.write(nodes.leader, "b").value() == 1);
    CHECK(nodes.write(nodes.follower, "a").value() == 2);
    CHECK(nodes.log() == "a b a ");
}

TEST_CASE("a record whose answer was lost is written once, and one that was lost itself is written later") {
    Nodes nodes;
    CHECK(nodes.write(nodes.follower, "a").ok());
    nodes.answers = false;
    CHECK(nodes.write(nodes.follower, "b").error().code == Code::timeout);
    CHECK(nodes.write(nodes.follower, "b").error().code == Code::timeout);
    CHECK(nodes.write(nodes.leader, "c").ok());
    nodes.asks = false;
    CHECK(nodes.write(nodes.follower, "d").error().code == Code::unavailable);
    nodes.asks = nodes.answers = true;
    CHECK(nodes.write(nodes.follower, "b").value() == 1);
    CHECK(nodes.write(nodes.follower, "d").value() == 3);
    CHECK(nodes.write(nodes.follower, "b").value() == 4);  // another one, which is equal
    CHECK(nodes.log() == "a b c d b ");
}

TEST_CASE("what a sender repeats after a change of leader is written once") {
    Nodes nodes;
    ManualClock clock{1'000};
    Leadership next;
    next.share([] { return true; });
    RecordForwarder path({.queue = *nodes.queue, .clock = clock, .leadership = next, .ask_leader = nullptr});
    for (int i = 0; i < 100; ++i)
        CHECK(nodes.write(nodes.leader, std::to_string(i)).ok());
    next.begin(nodes.queue->epoch());
    CHECK(nodes.write(path, "17").value() == 17);
    CHECK(nodes.write(path, "99").value() == 99);
    CHECK(nodes.write(path, "new").value() == 100);
    CHECK(nodes.write(path, "new").value() == 101);  // of this leadership: its sender had an answer
    CHECK(nodes.write(path, "17").value() == 102);
    const queue::Append deletion{.topic = static_cast<uint32_t>(queue::Topic::logs), .payload = "42"};
    CHECK(path.write(deletion).value() == 103);
    clock.advance_ms(RetryDedup::KEEP_MS);
    CHECK(nodes.write(path, "18").value() == 104);
}

TEST_CASE("a node that does not lead takes no records of others") {
    Nodes nodes;
    const std::string record = encode_record({.topic = queue::Topic::logs, .written_from = {}, .payload = "a"});
    CHECK(nodes.follower.take(record).error().code == Code::unavailable);
    CHECK(nodes.log().empty());
}

TEST_CASE("a passed record is read as it was written, and nothing else is taken for one") {
    for (const auto from : {std::optional<uint64_t>(), std::optional<uint64_t>(0), std::optional<uint64_t>(1ULL << 40)})
        for (const std::string_view payload : {"", "text"}) {
            const ForwardedRecord record{.topic = queue::Topic::spans, .written_from = from, .payload = payload};
            CHECK(decode_record(encode_record(record)).value() == record);
        }
    CHECK(decode_record("").error().code == Code::corrupt);
    CHECK(decode_record("\x01\xff").error().code == Code::corrupt);
    CHECK(decode_record(encode_record({.topic = queue::Topic::definitions, .written_from = {}, .payload = "x"}))
              .error()
              .code == Code::invalid);
}

}  // namespace
}  // namespace belfry::cluster
