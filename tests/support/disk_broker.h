#pragma once

#include "journal/segment_log.h"
#include "kafka/broker.h"
#include "kafka/record_reader.h"
#include "support/faulty_file.h"

#include <doctest/doctest.h>

namespace belfry::tests {

/// A broker over real segment files on a disk in memory, so that space is reclaimed and power can be cut.
struct DiskBroker {
    static constexpr uint64_t SEGMENT_BYTES = 64 << 10;

    FaultyFileSystem files;
    ManualClock clock{1'700'000'000'000};
    const kafka::KafkaConfig config;
    const uint64_t topic_bytes_max;
    uint64_t disk_reserve_bytes = 0;  // takes effect at the next start
    std::unique_ptr<queue::Queue> queue;
    std::unique_ptr<kafka::Broker> broker;

    explicit DiskBroker(uint64_t seed, kafka::KafkaConfig wanted = {}, uint64_t bytes_max = UINT64_MAX)
        : files(seed), config(std::move(wanted)), topic_bytes_max(bytes_max) {
        start();
    }
    void start() {
        const journal::JournalConfig log{.directory = "/log", .segment_bytes = SEGMENT_BYTES, .spare_segments_max = 0};
        queue = queue::Queue::open(journal::SegmentLog::open(files, clock, log, [](const Error&) {}).value(), clock,
                                   {.own_topics = false,
                                    .topic_bytes_max = topic_bytes_max,
                                    .disk_reserve_bytes = disk_reserve_bytes,
                                    .trim_bytes = 1 << 10})
                    .value();
        broker = kafka::Broker::open(*queue, clock, config).value();
        queue->start_retention();
    }
    void cut_power() {
        queue->close();
        broker.reset();
        queue.reset();
        files.power_cut();
        start();
    }
    void make(const std::string& name, uint32_t partitions = 1) const {
        REQUIRE(broker->make_topic({.tenant = "default", .name = name, .partitions = partitions, .settings = {}}).ok());
    }
    void make(const std::string& name, const char* setting, const char* value) const {
        REQUIRE(broker->make_topic({.tenant = "default", .name = name, .settings = {{setting, value}}}).ok());
    }
    [[nodiscard]] kafka::Partition& partition(const std::string& name, uint32_t number = 0) const {
        return *broker->find("default", name)->partitions[number];
    }
    [[nodiscard]] kafka::Fault try_put(const std::string& name, const std::string& value, uint32_t number = 0) const {
        const std::string batch = kafka::make_batch({{.key = std::nullopt, .value = value, .headers = {}}});
        kafka::Sent sent = partition(name, number).append(batch, kafka::read_batch_header(batch), clock.now_ms());
        sent.wait();
        return sent.fault;
    }
    void put(const std::string& name, const std::string& value, uint32_t number = 0) const {
        REQUIRE(try_put(name, value, number) == kafka::Fault::none);
    }
    [[nodiscard]] std::vector<std::string> read(const std::string& name, uint32_t number = 0) const {
        std::vector<std::string> out;
        CHECK(kafka::read_records(partition(name, number), {}, [&](const kafka::BatchRecord& record) {
                  out.emplace_back(*record.value);
                  return true;
              }).ok());
        return out;
    }
    void maintain() const {
        for (int round = 0; round < 2; ++round) {  // the first asks for a checkpoint
            queue->housekeep_now();
            broker->tick();
            for (Result<bool> more = true; more.ok() && *more;)
                more = queue->reclaim();
        }
        queue->housekeep_now();
    }
};

}  // namespace belfry::tests
