#include "ingest/kafka/topic_feed.h"

#include "base/log.h"
#include "kafka/expired_records.h"
#include "kafka/group_admin.h"
#include "kafka/record_reader.h"

#include <pthread.h>

namespace belfry::ingest::kafka {
namespace {

using belfry::kafka::BatchRecord;
using belfry::kafka::GroupKey;
using belfry::kafka::PartitionKey;
using belfry::kafka::TopicIntake;
using belfry::kafka::TopicPtr;

constexpr int64_t WAIT_MS = 1'000;  // for a new topic, and when ingestion is busy

}  // namespace

TopicFeeds::TopicFeeds(belfry::kafka::Broker& broker, std::vector<TopicIntake> topics, Send send)
    : broker_(broker), topics_(std::move(topics)), send_(std::move(send)) {}

TopicFeeds::~TopicFeeds() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
}

void TopicFeeds::start() {
    thread_ = std::thread([this] {
        ::pthread_setname_np(::pthread_self(), "topic-feeds");
        while (!stopping_) {
            queue::Watch watch;
            for (const TopicIntake& intake : topics_) {
                const TopicPtr topic = broker_.find(intake.tenant, intake.topic);
                if (!topic || !intake.external.brokers.empty()) continue;
                for (const auto& partition : topic->partitions)
                    partition->add_to(watch);
            }
            if (!take_once()) (void)watch.wait(WAIT_MS);
        }
    });
}

bool TopicFeeds::take(const TopicIntake& intake, const belfry::kafka::Topic& topic, uint32_t partition) {
    const GroupKey group{intake.tenant, belfry::kafka::ingestion_group(topics_, intake)};
    const PartitionKey key{topic.info.id, partition};
    const auto saved = broker_.offsets_of(group);
    const auto known = saved.find(key);
    const uint64_t committed = known == saved.end() ? 0 : static_cast<uint64_t>(known->second.offset);
    // An offset beyond the end would skip the records that arrive until the partition reaches it.
    const uint64_t from = topic.is_own ? committed : std::min(committed, topic.partitions[partition]->end());
    const uint64_t begin = topic.partitions[partition]->begin();
    RecordIntake records(intake, send_);
    const Result<uint64_t> read = belfry::kafka::read_records(
        *topic.partitions[partition], {.from = from},
        [&](const BatchRecord& record) { return records.add(record.value, record.timestamp_ms); });
    static LogLimiter limiter;
    uint64_t suppressed = 0;
    if (!read.ok() && limiter.allow(&suppressed))
        log_warn("kafka", "cannot read a topic for ingestion; retrying",
                 {{"topic", intake.topic}, {"error", read.error().message}, {"suppressed", suppressed}});
    if (!read.ok() || *read == committed || !records.send()) return false;
    const Status done = broker_.save_offsets(
        group, {{key, {.offset = static_cast<int64_t>(*read), .metadata = "", .time_ms = broker_.clock().now_ms()}}});
    if (done.ok())
        belfry::kafka::report_expired(
            {.bridge = "ingest", .topic = intake.topic, .partition = partition, .from = from, .to = begin});
    return done.ok();
}

bool TopicFeeds::take_once() {
    bool came = false;
    if (!broker_.leads()) return came;  // another node does it
    for (const TopicIntake& intake : topics_) {
        if (!intake.external.brokers.empty()) continue;
        const TopicPtr topic = broker_.find(intake.tenant, intake.topic);
        if (!topic) continue;
        for (uint32_t i = 0; i < topic->partitions.size() && !stopping_; ++i)
            came |= take(intake, *topic, i);
    }
    return came;
}

}  // namespace belfry::ingest::kafka
