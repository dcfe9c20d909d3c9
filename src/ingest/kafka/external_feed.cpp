#include "ingest/kafka/external_feed.h"

#include "base/clock.h"
#include "base/hash.h"
#include "base/log.h"
#include "kafka/expired_records.h"

#include <pthread.h>

#include <array>
#include <span>

namespace belfry::ingest::kafka {
namespace {

using belfry::kafka::EventQueue;
using belfry::kafka::ExternalMessage;
using belfry::kafka::PartitionList;

constexpr int WAIT_MS = 200;
constexpr int COMMIT_WAIT_MS = 2'000;  // the longest delay of a shutdown
constexpr int64_t PAUSE_MS = 1'000;    // when what takes the records is busy
constexpr int64_t TOPIC_CHECK_MS = 5'000;

LogLimiter error_log;

}  // namespace

Result<std::unique_ptr<ExternalFeed>> ExternalFeed::open(belfry::kafka::Broker& broker,
                                                         const belfry::kafka::TopicIntake& intake,
                                                         const RecordIntake::Send& send,
                                                         std::string_view installation,
                                                         Failing failing,
                                                         std::string_view group) {
    belfry::kafka::ClientSettings required = {{"enable.auto.commit", "false"}};
    // Entries that share a topic may also share their properties, and would then split its partitions.
    if (group != belfry::kafka::INGESTION_GROUP)
        required.emplace_back("group.id", fmt::format("{}-{}", group, installation));
    const std::string entry =
        fmt::format("{} {} {} {}", intake.tenant, intake.as, intake.topic, intake.external.brokers);
    std::unique_ptr<ExternalFeed> out(new ExternalFeed(
        intake, send, {broker, fmt::format("belfry-{}-{:x}", installation, hash64(entry, 0))}, std::move(failing)));
    out->required_settings_ = std::move(required);
    out->default_settings_ = {{"client.id", "belfry"},
                              {"group.id", std::string(group)},
                              {"group.instance.id", fmt::format("{}-{}-{}", group, installation, intake.topic)},
                              {"auto.offset.reset", "earliest"},
                              belfry::kafka::BRIDGE_RECONNECT_BACKOFF,
                              {"isolation.level", "read_committed"},
                              {"topic.metadata.refresh.interval.ms", "10000"}};  // finds added partitions
    TRY(out->connect());
    out->thread_ = std::thread([feed = out.get()] {
        ::pthread_setname_np(::pthread_self(), "kafka-ingest");
        feed->run();
    });
    return out;
}

Status ExternalFeed::connect() {
    const auto set_callbacks = [this](rd_kafka_conf_t& conf) {
        rd_kafka_conf_set_opaque(&conf, this);
        rd_kafka_conf_set_error_cb(&conf, [](rd_kafka_t*, int code, const char* reason, void* feed) {
            static_cast<ExternalFeed*>(feed)->handshake_error_.note(code, reason);
        });
        rd_kafka_conf_set_rebalance_cb(
            &conf, [](rd_kafka_t*, rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t* partitions, void* feed) {
                static_cast<ExternalFeed*>(feed)->rebalance(event, *partitions);
            });
    };
    auto client = TRY(belfry::kafka::open_client(RD_KAFKA_CONSUMER, intake_.external, required_settings_,
                                                 default_settings_, set_callbacks));
    (void)rd_kafka_poll_set_consumer(client.get());
    const PartitionList topics(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(topics.get(), intake_.topic.c_str(), RD_KAFKA_PARTITION_UA);
    if (const auto error = rd_kafka_subscribe(client.get(), topics.get()); error != RD_KAFKA_RESP_ERR_NO_ERROR)
        return make_error(Code::invalid, "{}: {}", intake_.topic, rd_kafka_err2str(error));
    client_ = std::move(client);
    return {};
}

void ExternalFeed::reconnect_if_failed() {
    std::array<char, 256> reason{};
    if (rd_kafka_fatal_error(client_.get(), reason.data(), reason.size()) == RD_KAFKA_RESP_ERR_NO_ERROR) return;
    log_warn("kafka", "the consumer of an external topic failed; reconnecting",
             {{"topic", intake_.topic}, {"error", reason.data()}});
    if (const Status connected = connect(); !connected.ok() && failing_) failing_(connected.error().message);
}

ExternalFeed::~ExternalFeed() {
    stopping_ = true;
    if (thread_.joinable()) thread_.join();
}

// An offset that an operator or another consumer has committed has other metadata, and is respected.
Status ExternalFeed::rewind_if_restored(rd_kafka_topic_partition_list_t& partitions) {
    if (partitions.cnt == 0) return {};
    const PartitionList committed(rd_kafka_topic_partition_list_copy(&partitions));
    if (const auto error = rd_kafka_committed(client_.get(), committed.get(), COMMIT_WAIT_MS);
        error != RD_KAFKA_RESP_ERR_NO_ERROR)
        return make_error(Code::try_again, "fetch the committed offsets: {}", rd_kafka_err2str(error));
    if (topic_id_.empty()) {
        const Result<std::string> id = belfry::kafka::topic_id_of(client_.get(), intake_.topic.c_str());
        if (id.ok()) topic_id_ = *id;
    }
    belfry::kafka::Broker::Offsets saved = TRY(checkpoint_.load());
    for (const rd_kafka_topic_partition_t& found : std::span(committed->elems, static_cast<size_t>(committed->cnt))) {
        if (std::string_view(static_cast<const char*>(found.metadata), found.metadata_size) != checkpoint_.name())
            continue;
        const belfry::kafka::SavedOffset& own = saved[{0, static_cast<uint32_t>(found.partition)}];
        const bool is_recreated = !own.metadata.empty() && !topic_id_.empty() && own.metadata != topic_id_;
        const int64_t ingested = is_recreated ? -1 : own.offset;
        if (found.offset <= ingested) continue;
        rd_kafka_topic_partition_list_set_offset(&partitions, found.topic, found.partition,
                                                 ingested < 0 ? RD_KAFKA_OFFSET_BEGINNING : ingested);
        if (ingested >= 0) {
            next_offsets_[found.partition] = ingested;
            rewound_.insert(found.partition);
        }
        log_warn("kafka",
                 "the offset on the external broker is ahead of the stored data, as after a restore; rewinding",
                 {{"topic", intake_.topic},
                  {"partition", found.partition},
                  {"from", found.offset},
                  {"to", std::max<int64_t>(ingested, 0)}});
    }
    return {};
}

void ExternalFeed::rebalance(rd_kafka_resp_err_t event, rd_kafka_topic_partition_list_t& partitions) {
    const bool is_assigned = event == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;
    while (is_assigned) {
        if (stopping_) return;
        const Status checked = rewind_if_restored(partitions);
        if (checked.ok()) break;
        if (failing_) failing_(checked.error().message);
        std::this_thread::sleep_for(std::chrono::milliseconds(WAIT_MS));
    }
    if (std::string_view(rd_kafka_rebalance_protocol(client_.get())) != "COOPERATIVE") {
        (void)rd_kafka_assign(client_.get(), is_assigned ? &partitions : nullptr);
        return;
    }
    const auto change = is_assigned ? rd_kafka_incremental_assign : rd_kafka_incremental_unassign;
    if (rd_kafka_error_t* const error = change(client_.get(), &partitions)) rd_kafka_error_destroy(error);
}

// Compaction and transactions leave gaps too, but not below the partition's start offset.
void ExternalFeed::count_expired(int32_t partition, int64_t offset) {
    const int64_t expected = std::exchange(next_offsets_[partition], offset + 1);
    const bool is_rewound = rewound_.erase(partition) > 0;
    if (offset <= expected) return;
    int64_t start = 0;
    int64_t end = 0;
    // As of the last fetch response. This sends no request.
    (void)rd_kafka_get_watermark_offsets(client_.get(), intake_.topic.c_str(), partition, &start, &end);
    if (start <= expected) return;
    // An earlier run, or another member of the group, may have consumed the gap.
    const PartitionList committed(rd_kafka_topic_partition_list_new(1));
    rd_kafka_topic_partition_list_add(committed.get(), intake_.topic.c_str(), partition);
    (void)rd_kafka_committed(client_.get(), committed.get(), COMMIT_WAIT_MS);
    const int64_t from = is_rewound ? expected : std::max(expected, committed->elems[0].offset);
    if (from == 0 && committed->elems[0].offset < 0) return;  // a new group has missed nothing
    belfry::kafka::report_expired({.bridge = "ingest",
                                   .topic = intake_.topic,
                                   .partition = static_cast<uint64_t>(partition),
                                   .from = static_cast<uint64_t>(from),
                                   .to = static_cast<uint64_t>(std::min(start, offset))});
}

PartitionList ExternalFeed::take(RecordIntake& to) {
    std::map<int32_t, int64_t> next;
    bool more = true;
    for (int wait_ms = WAIT_MS; more; wait_ms = 0) {
        const ExternalMessage message(rd_kafka_consumer_poll(client_.get(), wait_ms));
        if (!message) break;
        if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
            uint64_t others = 0;
            if (error_log.allow(&others))
                log_warn(
                    "kafka", "cannot consume a topic from an external broker",
                    {{"topic", intake_.topic}, {"error", rd_kafka_message_errstr(message.get())}, {"more", others}});
            break;
        }
        count_expired(message->partition, message->offset);
        const auto* const value = static_cast<const char*>(message->payload);
        more = to.add(value == nullptr ? std::nullopt : std::optional(std::string_view(value, message->len)),
                      rd_kafka_message_timestamp(message.get(), nullptr));
        next[message->partition] = message->offset + 1;
    }
    PartitionList out(rd_kafka_topic_partition_list_new(static_cast<int>(next.size())));
    for (const auto& [partition, offset] : next)
        rd_kafka_topic_partition_list_add(out.get(), intake_.topic.c_str(), partition)->offset = offset;
    return out;
}

// The next commit makes up for one that fails.
void ExternalFeed::commit(rd_kafka_topic_partition_list_t& offsets) const {
    const std::span all(offsets.elems, static_cast<size_t>(offsets.cnt));
    belfry::kafka::Broker::Offsets ingested;
    for (const rd_kafka_topic_partition_t& one : all)
        ingested[{0, static_cast<uint32_t>(one.partition)}] = {.offset = one.offset, .metadata = topic_id_};
    if (checkpoint_.save(ingested).ok())
        for (rd_kafka_topic_partition_t& one : all)
            belfry::kafka::set_metadata(one, checkpoint_.name());
    const EventQueue replies(rd_kafka_queue_new(client_.get()));
    if (rd_kafka_commit_queue(client_.get(), &offsets, replies.get(), nullptr, nullptr) != RD_KAFKA_RESP_ERR_NO_ERROR)
        return;
    rd_kafka_event_t* reply = nullptr;
    do
        reply = rd_kafka_queue_poll(replies.get(), COMMIT_WAIT_MS);
    while (reply == nullptr && !stopping_);
    if (reply != nullptr) rd_kafka_event_destroy(reply);
}

void ExternalFeed::rewind_if_recreated(std::string id) {
    if (id.empty() || id == topic_id_) return;
    if (!topic_id_.empty()) {
        rd_kafka_topic_partition_list_t* assigned = nullptr;
        if (rd_kafka_assignment(client_.get(), &assigned) != RD_KAFKA_RESP_ERR_NO_ERROR) return;
        const PartitionList partitions(assigned);
        for (int i = 0; i < partitions->cnt; ++i)
            partitions->elems[i].offset = RD_KAFKA_OFFSET_BEGINNING;
        if (rd_kafka_error_t* const error = rd_kafka_seek_partitions(client_.get(), assigned, COMMIT_WAIT_MS))
            return rd_kafka_error_destroy(error);  // repeated at the next check
        log_warn("kafka", "the external topic was recreated; ingesting it from its start", {{"topic", intake_.topic}});
    }
    topic_id_ = std::move(id);
}

void ExternalFeed::run() {
    RecordIntake records(intake_, send_);
    for (int64_t check_ms = 0; !stopping_;) {
        if (system_clock().monotonic_ms() >= check_ms) {
            reconnect_if_failed();
            Result<std::string> id = belfry::kafka::topic_id_of(client_.get(), intake_.topic.c_str());
            if (id.ok() || id.error().code == Code::not_found) handshake_error_.clear();
            if (failing_) failing_(id.ok() ? "" : handshake_error_.explain(id.error()));
            if (id.ok()) rewind_if_recreated(*std::move(id));
            check_ms = system_clock().monotonic_ms() + TOPIC_CHECK_MS;
        }
        std::vector<PartitionList> done;
        done.push_back(take(records));
        if (done.back()->cnt == 0) continue;
        while (!records.send()) {
            if (stopping_) return;  // they come again after the next start
            std::this_thread::sleep_for(std::chrono::milliseconds(PAUSE_MS));
            if (!records.needs_more_records()) continue;
            if (PartitionList more = take(records); more->cnt > 0) done.push_back(std::move(more));
        }
        for (const PartitionList& offsets : done)
            commit(*offsets);
    }
}

}  // namespace belfry::ingest::kafka
