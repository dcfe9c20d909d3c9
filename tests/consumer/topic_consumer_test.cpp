#include "consumer/topic_consumer.h"

#include "consumer/decode_or_wait.h"
#include "consumer/shared_decoder.h"
#include "journal/segment_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr auto TOPIC = static_cast<uint32_t>(queue::Topic::events);

// Keeps payloads in memory; "stores" up to the last flush.
class MemoryStage final : public consumer::Stage {
  public:
    explicit MemoryStage(std::string name) : name_(std::move(name)) {}
    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] uint64_t stored_offset() const override { return stored_.load(); }
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override {
        if (record.offset < applied_) return {};
        if (record.payload == wait_at) waiting.wait(true);
        if (refusals > 0 && record.payload == refuse) {
            --refusals;
            return make_error(Code::try_again, "this one not now");
        }
        seen.emplace_back(decoded != nullptr ? *static_cast<const std::string*>(decoded) : std::string(record.payload));
        applied_ = record.next_offset();
        return {};
    }
    [[nodiscard]] Status flush() override {
        stored_.store(applied_);
        return {};
    }
    void restart() {
        seen.clear();
        applied_ = stored_;
    }

    std::string wait_at = "nothing";
    std::atomic<bool> waiting{true};  // at `wait_at`
    std::string refuse = "nothing";
    std::atomic<int> refusals{INT32_MAX};  // so many are left
    std::vector<std::string> seen;

  private:
    const std::string name_;
    uint64_t applied_ = 0;
    std::atomic<uint64_t> stored_{0};
};

/// Takes records together, as stages with a database do.
class BatchStage final : public consumer::Stage {
  public:
    [[nodiscard]] std::string_view name() const override { return "batches"; }
    [[nodiscard]] uint64_t stored_offset() const override { return 0; }
    [[nodiscard]] Status apply(const queue::Record& record, const void*) override {
        batch_.push_back(&record);
        return {};
    }
    [[nodiscard]] Status end_of_batch() override {
        for (const queue::Record* record : std::exchange(batch_, {}))
            seen.emplace_back(record->payload);
        return {};
    }
    std::vector<std::string> seen;

  private:
    std::vector<const queue::Record*> batch_;
};

std::atomic<int> decoded_count;

Result<std::shared_ptr<const void>> decode(std::string_view payload) {
    ++decoded_count;
    if (payload == "garbage") return make_error(Code::corrupt, "not a record");
    return std::shared_ptr<const void>(std::make_shared<std::string>("decoded " + std::string(payload)));
}

std::unique_ptr<queue::Queue> open_queue(const std::string& dir) {
    journal::JournalConfig journal;
    journal.directory = dir;
    journal.segment_bytes = 1 << 20;
    auto log = journal::SegmentLog::open(real_file_system(), system_clock(), journal).value();
    return queue::Queue::open(std::move(log), system_clock(), {}).value();
}

void append(queue::Queue& queue, std::string payload) {
    REQUIRE(queue.append(queue::Topic::events, std::move(payload)).value().wait().ok());
}

}  // namespace

TEST_CASE("a stage sees every record once, and after a restart what it had not stored") {
    const tests::TempDir dir;
    MemoryStage stage("one");
    {
        const auto queue = open_queue(dir.path());
        consumer::TopicConsumer consumer(*queue, TOPIC, decode);
        consumer.add_stage(stage);
        REQUIRE(consumer.start().ok());
        append(*queue, "a");
        append(*queue, "b");
        REQUIRE(consumer.catch_up(10'000));
        REQUIRE(consumer.flush().ok());
        append(*queue, "c");
        REQUIRE(consumer.catch_up(10'000));
        CHECK(stage.seen == std::vector<std::string>{"decoded a", "decoded b", "decoded c"});
    }
    stage.restart();
    const auto queue = open_queue(dir.path());
    consumer::TopicConsumer consumer(*queue, TOPIC, decode);
    consumer.add_stage(stage);
    REQUIRE(consumer.start().ok());
    REQUIRE(consumer.catch_up(10'000));
    consumer.stop();
    CHECK(stage.seen == std::vector<std::string>{"decoded c"});
}

TEST_CASE("a stage that copies what it needs has one decoded record at a time during a replay") {
    static std::weak_ptr<const void> previous;
    static std::atomic<int> overlaps;
    struct CopyingStage final : consumer::Stage {
        [[nodiscard]] std::string_view name() const override { return "copying"; }
        [[nodiscard]] bool keeps_decoded() const override { return false; }
        [[nodiscard]] uint64_t stored_offset() const override { return 0; }
        [[nodiscard]] Status apply(const queue::Record& /*record*/, const void* /*decoded*/) override { return {}; }
    } stage;
    const tests::TempDir dir;
    const auto queue = open_queue(dir.path());
    for (const char* payload : {"a", "b", "c"})
        append(*queue, payload);
    consumer::TopicConsumer consumer(*queue, TOPIC, [](std::string_view payload) {
        overlaps += !previous.expired();
        Result<std::shared_ptr<const void>> value = decode(payload);
        previous = *value;
        return value;
    });
    consumer.add_stage(stage);
    REQUIRE(consumer.start().ok());
    REQUIRE(consumer.catch_up(10'000));
    CHECK(overlaps == 0);
}

TEST_CASE("an error holds up one stage and not the other, and a record that does not decode is passed over") {
    const tests::TempDir dir;
    const auto queue = open_queue(dir.path());
    MemoryStage good("good");
    MemoryStage bad("bad");
    bad.refuse = "b";
    consumer::TopicConsumer consumer(*queue, TOPIC, decode);
    consumer.add_stage(good);
    consumer.add_stage(bad);
    REQUIRE(consumer.start().ok());
    for (const char* payload : {"a", "garbage", "b", "c"})
        append(*queue, payload);
    const uint64_t end = queue->end_offset(TOPIC);
    std::vector<consumer::StageStatus> status = consumer.status();
    while (status[0].applied < end || status[1].state == consumer::StageState::running) {
        (void)consumer.catch_up(1);
        status = consumer.status();
    }
    CHECK(status[0].state == consumer::StageState::running);
    CHECK(status[1].error.find("this one not now") != std::string::npos);
    CHECK(status[1].applied < end);
    SUBCASE("for good") {
        consumer.stop();
        CHECK(bad.seen == std::vector<std::string>{"decoded a"});
    }
    SUBCASE("for a while") {
        bad.refusals = 1;
        REQUIRE(consumer.catch_up(10'000));
        consumer.stop();
        CHECK(consumer.status()[1].state == consumer::StageState::running);
        CHECK(consumer.status()[1].error.empty());
        CHECK(bad.seen == good.seen);
    }
    CHECK(good.seen == std::vector<std::string>{"decoded a", "decoded b", "decoded c"});
}

TEST_CASE("in a cluster a stage waits at a record that it cannot read, for other nodes may have applied it") {
    const tests::TempDir dir;
    const auto queue = open_queue(dir.path());
    MemoryStage stage("one");
    consumer::TopicConsumer consumer(*queue, TOPIC, consumer::decode_or_wait<decode>);
    consumer.add_stage(stage);
    REQUIRE(consumer.start().ok());
    for (const char* payload : {"a", "garbage", "b"})
        append(*queue, payload);
    while (consumer.status()[0].state == consumer::StageState::running)
        (void)consumer.catch_up(1);
    CHECK(consumer.status()[0].error.find("unreadable by this version") != std::string::npos);
    consumer.stop();
    CHECK(stage.seen == std::vector<std::string>{"decoded a"});
}

TEST_CASE("what stands before a record that cannot be read is taken, and once") {
    const tests::TempDir dir;
    const auto queue = open_queue(dir.path());
    for (const char* payload : {"a", "b", "garbage", "c"})  // they come together
        append(*queue, payload);
    BatchStage stage;
    consumer::TopicConsumer consumer(*queue, TOPIC, consumer::decode_or_wait<decode>);
    consumer.add_stage(stage);
    REQUIRE(consumer.start().ok());
    CHECK(consumer.wait_applied(2, 1'000));
    consumer.stop();
    CHECK(stage.seen == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a stage that takes its time delays neither the others nor those who read them") {
    constexpr int64_t HOUR_MS = 3'600'000;
    const tests::TempDir dir;
    const auto queue = open_queue(dir.path());
    MemoryStage slow("slow");
    MemoryStage quick("quick");
    slow.wait_at = "b";
    consumer::TopicConsumer consumer(*queue, TOPIC, decode);
    consumer.add_stage(slow);
    consumer.add_stage(quick);
    REQUIRE(consumer.start().ok());
    for (const char* payload : {"a", "b", "c"}) {
        append(*queue, payload);
        consumer.settle(HOUR_MS, &quick);  // who writes and then reads sees his record
        CHECK(quick.seen.back() == "decoded " + std::string(payload));
    }
    CHECK(consumer.catch_up(HOUR_MS, &quick));
    CHECK_FALSE(consumer.catch_up(1));
    CHECK(consumer.status()[0].applied < 2);
    slow.waiting = false;
    slow.waiting.notify_all();
    CHECK(consumer.catch_up(10'000));
    CHECK(slow.seen == quick.seen);
}

TEST_CASE("stages that replay a topic together decode each record once") {
    const tests::TempDir dir;
    constexpr int RECORDS = 200;
    {
        const auto queue = open_queue(dir.path());
        for (int i = 0; i < RECORDS; ++i)
            append(*queue, fmt::format("record {}", i));
    }
    const auto queue = open_queue(dir.path());
    MemoryStage one("one");
    MemoryStage two("two");
    consumer::TopicConsumer consumer(*queue, TOPIC, decode);
    consumer.add_stage(one);
    consumer.add_stage(two);
    const int before = decoded_count;
    REQUIRE(consumer.start().ok());
    REQUIRE(consumer.catch_up(10'000));
    CHECK(one.seen.size() == RECORDS);
    CHECK(one.seen == two.seen);
    CHECK(decoded_count - before == RECORDS);
}

TEST_CASE("what is kept decoded for other stages has a limit, and goes when all are past it") {
    consumer::SharedDecoder decoder(decode, 10);
    const auto ask = [&](uint64_t offset) {
        const int before = decoded_count;
        const std::string payload = fmt::format("r{:03}", offset);
        queue::Record record;
        record.offset = offset;
        record.payload = payload;
        CHECK(*std::static_pointer_cast<const std::string>(decoder.decode(record).value()) == "decoded " + payload);
        return decoded_count - before;
    };
    for (uint64_t offset = 0; offset < 5; ++offset)
        CHECK(ask(offset) == 1);
    CHECK(decoder.kept_bytes() == 8);
    CHECK(ask(4) == 0);
    CHECK(ask(3) == 0);
    CHECK(ask(0) == 1);
    CHECK(ask(4) == 0);
    decoder.drop_below(4);
    CHECK(decoder.kept_bytes() == 4);
    decoder.drop_below(5);
    CHECK(decoder.kept_bytes() == 0);
}

TEST_CASE("who waits for records that do not come is let go when the consumer stops") {
    const tests::TempDir dir;
    const auto queue = open_queue(dir.path());
    MemoryStage stage("one");
    consumer::TopicConsumer consumer(*queue, TOPIC, decode);
    consumer.add_stage(stage);
    REQUIRE(consumer.start().ok());
    std::atomic<bool> applied{true};
    std::thread waiting([&] { applied = consumer.wait_applied(1'000, 3'600'000); });
    consumer.stop();
    waiting.join();
    CHECK_FALSE(applied);
}
