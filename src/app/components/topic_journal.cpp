#include "app/components/topic_journal.h"

#include "app/components/cluster.h"
#include "base/log.h"
#include "base/number.h"
#include "cluster/replicated_log.h"
#include "datapath/missing_data.h"
#include "datapath/wal_status.h"
#include "journal/link_log.h"
#include "journal/segment_log.h"
#include "journal/stats.h"
#include "kafka/compacted_file.h"
#include "kafka/size_limit.h"

namespace belfry::app {
namespace {

constexpr int64_t MEMBERS_MS = 500;
constexpr int64_t RECLAIM_MS = 2'000;
// Segments that are held for lagging nodes take at most a quarter of the limit.
constexpr uint64_t CATCH_UP_DIVISOR = 4;

/// Where producers are rejected. With size-based retention, the headroom is for evicted records that are not reclaimed yet.
uint64_t topic_bytes_max(const config::Config& config) {
    if (config.kafka.retention_bytes == 0) return config.kafka.bytes_max;
    return config.kafka.retention_bytes + config.kafka.retention_bytes / 4 + 2 * config.journal.segment_bytes;
}

}  // namespace

Status TopicJournalComponent::open() {
    const config::Config& config = shared_.config;
    const journal::JournalConfig journal = cluster::journal_of_topics(config, shared_.data);
    queue::QueueConfig queue = config.queue;
    queue.own_topics = false;
    queue.topic_retention_ms = config.kafka.retention_ms;
    queue.topic_bytes_max = topic_bytes_max(config);
    queue.retention_bytes = std::min(queue.retention_bytes, queue.topic_bytes_max / CATCH_UP_DIVISOR);
    queue.log_bytes_max = UINT64_MAX;  // metadata and alarm transitions are accepted when producers are not
    std::unique_ptr<journal::Log> log;
    if (shared_.cluster != nullptr) {
        log = TRY(cluster::open_replicated_topics(node_context(shared_)).context("open topics"));
    } else {
        TRY(datapath::check_marker(shared_.files, shared_.data, datapath::entry::TOPICS));
        log = TRY(journal::SegmentLog::open(shared_.files, shared_.clock, journal).context("open topics"));
        TRY(datapath::write_marker(shared_.files, shared_.data, datapath::entry::TOPICS));
    }
    queue_ = TRY(queue::Queue::open(std::move(log), shared_.clock, queue).context("open topics"));
    if (shared_.cluster != nullptr)
        members_.emplace(*shared_.cluster->parts->raft, *shared_.cluster->parts->topics, shared_.cluster->file.node);
    return {};
}

Status TopicJournalComponent::listen() {
    // In a cluster the compactor starts retention, once the broker knows the settings of all topics.
    if (shared_.cluster == nullptr) queue_->start_retention();
    return {};
}

void TopicJournalComponent::start() {
    if (members_) work_.emplace("topic-members", MEMBERS_MS, [this] { members_->tick(); });
    reclaimer_.emplace("topic-reclaim", RECLAIM_MS, [this] {
        Result<bool> more = true;
        while (more.ok() && *more && !stopping_)
            more = queue_->reclaim();
        if (!more.ok()) log_warn("queue", "could not reclaim topic space; retrying", {{"error", more.error().message}});
    });
}

Status TopicJournalComponent::copy_to(const SnapshotRequest& request) {
    const std::string to = datapath::Layout(request.directory).topics();
    const auto paused = queue_->pause_reclaim();
    if (shared_.cluster != nullptr) {
        cluster::RaftLog& log = *shared_.cluster->parts->topics;
        const auto all = log.keep_from(0);  // what is compacted after the links were made is in the log still
        TRY(shared_.files.make_dirs(to));
        TRY(kafka::link_compacted(shared_.files, shared_.data.topics(), to).context("snapshot of the topics"));
        return log.copy_to(to).context("snapshot of the topics");
    }
    return queue_
        ->copy_log([&]() -> Status {
            TRY(journal::link_log(shared_.files, shared_.data.topics(), to));
            return kafka::link_compacted(shared_.files, shared_.data.topics(), to);
        })
        .context("snapshot of the topics");
}

void TopicJournalComponent::add_status(api::StatusFacts& out) const {
    const queue::QueueStatus q = queue_->snapshot();
    datapath::add_write_problems(q, "topic log", out);
    std::string detail = fmt::format("{} of {} bytes written", q.log_used_bytes, q.log_bytes);
    const kafka::KafkaConfig& config = shared_.config.kafka;
    if (const queue::ProducerLimit limit = queue_->log_use().limit; limit != queue::ProducerLimit::none) {
        const std::string reason(kafka::describe(limit, config));
        detail += "; rejecting producers: " + reason;
        out.problems.push_back(
            {true, fmt::format("Topics reject all producers: {}.", reason),
             limit != queue::ProducerLimit::size ? model::HealthCheck::disk : model::HealthCheck::topics});
    }
    // A cluster node skips no records, and the counter outlives a resync at startup.
    if (shared_.cluster == nullptr && journal::bad_blocks.value() > 0)
        out.problems.push_back(
            {true,
             "Reads have skipped corrupt records of topics or the write-ahead log; the server log names the files.",
             model::HealthCheck::data_loss});
    const bool evicts = config.retention_bytes > 0;
    out.limits.push_back({.key = evicts ? "kafka.retention_bytes" : "kafka.bytes_max",
                          .value = static_cast<double>(evicts ? config.retention_bytes : config.bytes_max),
                          .used = static_cast<double>(q.log_used_bytes),
                          .unit = "bytes"});
    out.stores.push_back({.id = "topics",
                          .title = "Topics",
                          .bytes = q.log_bytes,
                          .bytes_per_day = std::nullopt,
                          .kept = format_duration_ms(shared_.config.kafka.retention_ms),
                          .files = q.log_segments,
                          .series = 0,
                          .samples = 0,
                          .detail = std::move(detail),
                          .damaged = q.quarantined.size()});
    out.memory.parts.push_back({.title = "topics: buffers", .bytes = q.ring_bytes + q.pending_bytes});
}

void TopicJournalComponent::stop() {
    stopping_ = true;
    reclaimer_.reset();
    work_.reset();
    if (queue_) queue_->close();
}

}  // namespace belfry::app
