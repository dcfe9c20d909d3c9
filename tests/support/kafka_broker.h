#pragma once

#include "kafka/service.h"
#include "support/memory_log.h"

namespace belfry::tests {

/// A broker over a log in memory; `restart` opens it again on what was written.
struct KafkaBroker {
    std::shared_ptr<MemoryLog::Disk> disk = std::make_shared<MemoryLog::Disk>();
    ManualClock clock{1'700'000'000'000};
    kafka::KafkaConfig config;
    queue::QueueConfig settings{.own_topics = false, .disk_reserve_bytes = 0};
    std::unique_ptr<queue::Queue> queue;
    std::unique_ptr<kafka::Broker> broker;

    KafkaBroker() { start(); }
    ~KafkaBroker() { stop(true); }
    KafkaBroker(const KafkaBroker&) = delete;
    KafkaBroker& operator=(const KafkaBroker&) = delete;

    void start() {
        queue = queue::Queue::open(std::make_unique<MemoryLog>(disk), clock, settings).value();
        broker = kafka::Broker::open(*queue, clock, config).value();
    }
    /// Not in order: nothing is saved, as when it was killed.
    void stop(bool in_order) {
        if (!in_order) queue->close();
        broker.reset();
        queue->close();
        queue.reset();
    }
    void restart(bool in_order) {
        stop(in_order);
        start();
    }
    /// Reads skip the first block that matches, as they skip a corrupt one. Only while it is stopped.
    template <typename Matches>
    void corrupt_first(const Matches& matches) {
        for (MemoryLog::Disk::Block& block : disk->blocks)
            if (matches(block)) {
                block.flags |= journal::LogEntry::FILLER;
                return;
            }
        INVARIANT(false, "the test names a block that exists");
    }
    kafka::TopicPtr topic(const std::string& name, uint32_t partitions = 1) {
        if (auto there = broker->find("default", name)) return there;
        return broker->make_topic({.tenant = "default", .name = name, .partitions = partitions, .settings = {}})
            .value();
    }
    /// Records of about so many bytes.
    void fill(const std::string& name, size_t bytes) {
        const std::string value(32 << 10, 'x');
        const std::string batch =
            kafka::make_batch({{.timestamp_ms = clock.now_ms(), .key = std::nullopt, .value = value, .headers = {}}});
        for (size_t done = 0; done < bytes; done += value.size()) {
            kafka::Sent sent =
                topic(name)->partitions[0]->append(batch, kafka::read_batch_header(batch), clock.now_ms());
            sent.wait();
        }
    }
};

/// A batch of a producer that numbers them. The numbers of the header are all that matters here.
struct NumberedBatch {
    std::string bytes;
    kafka::BatchHeader header;
};
inline NumberedBatch batch_of(int64_t producer, int16_t epoch, int32_t sequence, uint32_t count, int64_t time_ms = 0) {
    std::vector<kafka::BatchRecord> records(
        count, {.timestamp_ms = time_ms, .key = std::nullopt, .value = "x", .headers = {}});
    NumberedBatch out{kafka::make_batch(records), {}};
    set_le(out.bytes.data() + 43, __builtin_bswap64(static_cast<uint64_t>(producer)));
    set_le(out.bytes.data() + 51, __builtin_bswap16(static_cast<uint16_t>(epoch)));
    set_le(out.bytes.data() + 53, __builtin_bswap32(static_cast<uint32_t>(sequence)));
    out.header = kafka::read_batch_header(out.bytes);
    return out;
}

inline std::pair<kafka::Fault, uint64_t> send(kafka::Partition& partition, const NumberedBatch& batch) {
    kafka::Sent sent = partition.append(batch.bytes, batch.header, 1'700'000'000'000);
    sent.wait();
    return {sent.fault, sent.offset};
}
inline std::pair<kafka::Fault, uint64_t> at(uint64_t offset) {
    return {kafka::Fault::none, offset};
}

}  // namespace belfry::tests
