// What user topics cost in bytes read, memory and disk space, counted on a disk in memory.
#include "base/log.h"
#include "kafka/service.h"
#include "support/disk_broker.h"

#include <doctest/doctest.h>

#include <set>

using namespace belfry;
using belfry::tests::DiskBroker;

namespace {

constexpr uint32_t INTERLEAVED_PARTITIONS = 1000;
constexpr uint64_t INTERLEAVED_ROUNDS = 3;
constexpr size_t BUSY_RECORDS = 6;  // this and the next: per second
constexpr size_t BUSY_BYTES = 30'000;

/// Returns the size of each batch.
uint64_t fill_interleaved(const DiskBroker& b, size_t value_bytes) {
    b.make("wide", INTERLEAVED_PARTITIONS);
    const std::string value(value_bytes, 'x');
    const std::string batch = kafka::make_batch({{.key = std::nullopt, .value = value, .headers = {}}});
    for (uint64_t round = 0; round < INTERLEAVED_ROUNDS; ++round) {
        std::vector<kafka::Sent> sent;
        for (uint32_t i = 0; i < INTERLEAVED_PARTITIONS; ++i)
            sent.push_back(b.partition("wide", i).append(batch, kafka::read_batch_header(batch), b.clock.now_ms()));
        for (kafka::Sent& one : sent)
            one.wait();
    }
    return batch.size();
}

/// The size of the response to a Fetch v4 of all partitions from offset 0.
uint64_t fetch_interleaved(const DiskBroker& b, int32_t bytes_max, int32_t partition_bytes_max) {
    constexpr int16_t FETCH_KEY = 1;
    std::string body;
    kafka::ResponseWriter request(body, false);
    request.i32(-1).i32(0).i32(1).i32(bytes_max).boolean(false).begin_list(1).text("wide");
    request.begin_list(INTERLEAVED_PARTITIONS);
    for (uint32_t i = 0; i < INTERLEAVED_PARTITIONS; ++i)
        request.i32(static_cast<int32_t>(i)).i64(0).i32(partition_bytes_max);
    kafka::Groups groups{system_clock()};
    kafka::Transactions transactions{*b.broker};
    kafka::Service service{*b.broker, groups, transactions, nullptr, "cluster"};
    kafka::Client client{.rights = {.reads = true}};
    std::string out;
    kafka::Call call{client, "test", 4, kafka::RequestReader(body, false), kafka::ResponseWriter(out, false)};
    kafka::find_api(FETCH_KEY)->answer(service, call);
    REQUIRE(call.in.ok());
    return out.size();
}

/// Nothing is saved on the way down.
void crash_and_restart(DiskBroker& b, bool loses_power) {
    if (!b.files.dead()) b.files.die_after_operations(0);
    b.queue->close();
    b.broker.reset();
    b.queue.reset();
    if (loses_power)
        b.files.power_cut();
    else
        b.files.process_kill();
    b.start();
}

/// One record of `kept` between records of `busy`, which expire.
void write_mixed(DiskBroker& b, std::vector<std::string>& kept, size_t kept_bytes) {
    b.put("kept", kept.emplace_back(fmt::format("{}{}", kept.size(), std::string(kept_bytes, 'k'))));
    for (size_t i = 0; i < BUSY_RECORDS; ++i)
        b.put("busy", std::string(BUSY_BYTES / BUSY_RECORDS, 'b'));
    b.clock.advance_ms(1000);
}

void make_mixed(const DiskBroker& b) {
    b.make("kept", "retention.ms", "-1");
    b.make("busy", "retention.ms", "1500");
}

/// Checks all files against 1.5 times the live data plus two segments. File headers only matter with such small segments.
void check_disk_use(DiskBroker& b, uint64_t live_bytes) {
    const uint64_t header_bytes = b.files.list("/log").value().size() * journal::SEGMENT_HEADER_ALIGN;
    REQUIRE(b.files.disk_usage("/log").value() < live_bytes * 3 / 2 + 2 * DiskBroker::SEGMENT_BYTES + header_bytes);
}

struct OnlyErrorLogs {
    OnlyErrorLogs() { set_log_level(LogLevel::error); }
    ~OnlyErrorLogs() { set_log_level(LogLevel::info); }
};

}  // namespace

TEST_CASE("a fetch over 1,000 interleaved partitions reads and holds at most twice what it returns") {
    const OnlyErrorLogs quiet;
    for (const size_t value_bytes : {50UL, 200UL, 2000UL}) {
        CAPTURE(value_bytes);
        DiskBroker b(1);
        const uint64_t batch_bytes = fill_interleaved(b, value_bytes);
        b.cut_power();  // empties the cache of recent records
        constexpr uint64_t PARTITION_FIELD_BYTES = 30;
        struct Limits {
            int32_t bytes_max;
            int32_t partition_bytes_max;
        };
        for (const Limits limits : {Limits{INT32_MAX, 1 << 20}, {50'000, 1 << 20}, {INT32_MAX, 1}, {1, 1}}) {
            CAPTURE(limits.bytes_max);
            CAPTURE(limits.partition_bytes_max);
            const uint64_t before = b.files.read_bytes();
            const uint64_t returned = fetch_interleaved(b, limits.bytes_max, limits.partition_bytes_max) -
                                      PARTITION_FIELD_BYTES * INTERLEAVED_PARTITIONS;
            const uint64_t read = b.files.read_bytes() - before;
            CHECK(read >= batch_bytes);
            CHECK(read <= 2 * returned + 8192);
        }
        std::set<std::shared_ptr<const std::string>> buffers;
        for (uint32_t i = 0; i < INTERLEAVED_PARTITIONS; ++i) {
            const std::vector<queue::RecordPtr> records = b.partition("wide", i).read(0, 1 << 20).value();
            REQUIRE(records.size() == INTERLEAVED_ROUNDS);
            for (const queue::RecordPtr& record : records)
                buffers.insert(record->buffer);
        }
        uint64_t held = 0;
        for (const auto& buffer : buffers)
            held += buffer->capacity();
        CHECK(held <= 2 * batch_bytes * INTERLEAVED_PARTITIONS * INTERLEAVED_ROUNDS);
    }
}

TEST_CASE("crash recovery of 1,000 interleaved partitions reads the log once") {
    const OnlyErrorLogs quiet;
    DiskBroker b(1);
    fill_interleaved(b, 2000);
    const uint64_t log_bytes = b.files.disk_usage("/log").value();
    const uint64_t before = b.files.read_bytes();
    crash_and_restart(b, false);
    // The last segment is verified in full. The broker then reads the start of each batch, in that segment too.
    const uint64_t heads_bytes = INTERLEAVED_PARTITIONS * (journal::BLOCK_HEADER_BYTES + 256);
    CHECK(b.files.read_bytes() - before <= log_bytes + heads_bytes);
    for (uint32_t i = 0; i < INTERLEAVED_PARTITIONS; ++i)
        REQUIRE(b.partition("wide", i).end() == INTERLEAVED_ROUNDS);
}

TEST_CASE("disk use stays below 1.5 times the live data plus two segments, and a deleted topic frees its space") {
    const OnlyErrorLogs quiet;
    DiskBroker b(1);
    make_mixed(b);
    std::vector<std::string> kept;
    constexpr uint64_t KEPT_BYTES = 4000;
    for (int step = 0; step < 100; ++step) {
        CAPTURE(step);
        write_mixed(b, kept, KEPT_BYTES);
        b.maintain();
        check_disk_use(b, kept.size() * KEPT_BYTES + BUSY_BYTES);
    }
    CHECK(b.read("kept") == kept);
    REQUIRE(b.broker->remove_topic("default", "kept").ok());
    REQUIRE(b.broker->remove_topic("default", "busy").ok());
    b.maintain();
    check_disk_use(b, 0);
}

TEST_CASE("a crash or a power cut at any file operation of space reclamation loses no live record") {
    const OnlyErrorLogs quiet;
    for (const bool loses_power : {false, true}) {
        uint64_t operations = 0;
        for (bool crashed = true; crashed; ++operations) {
            CAPTURE(loses_power);
            CAPTURE(operations);
            DiskBroker b(operations);
            make_mixed(b);
            std::vector<std::string> kept;
            for (int step = 0; step < 6; ++step) {
                write_mixed(b, kept, 500);
                if (step == 2) b.maintain();  // so that the second run also merges archives
            }
            b.files.die_after_operations(operations);
            b.maintain();
            crashed = b.files.dead();
            crash_and_restart(b, loses_power);
            REQUIRE(b.read("kept") == kept);
            b.maintain();
            REQUIRE(b.read("kept") == kept);
            REQUIRE(b.read("busy").size() == BUSY_RECORDS);
            REQUIRE(b.queue->snapshot().quarantined.empty());
            check_disk_use(b, kept.size() * 500 + BUSY_BYTES);
        }
        CHECK(operations > 20);
    }
}
