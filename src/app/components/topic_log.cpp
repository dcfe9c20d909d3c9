#include "app/components/topic_log.h"

#include "app/cluster/cluster_start.h"
#include "app/cluster/shared_log.h"
#include "base/number.h"
#include "journal/link_log.h"
#include "journal/segment_log.h"
#include "kafka/compacted_file.h"

namespace belfry::app {
namespace {

constexpr int64_t MEMBERS_MS = 500;

}  // namespace

Status TopicLogComponent::open() {
    const config::Config& config = shared_.config;
    const journal::JournalConfig journal = journal_of_topics(config, shared_.data);
    queue::QueueConfig queue = config.queue;
    queue.own_topics = false;
    queue.topic_retention_ms = config.kafka.retention_ms;
    queue.topic_retention_bytes = config.kafka.retention_bytes;
    queue.log_bytes_max = config.kafka.retention_bytes + config.kafka.retention_bytes / 4 + 2 * journal.segment_bytes;
    std::unique_ptr<journal::Log> log;
    if (shared_.cluster != nullptr)
        log = TRY(open_shared_topics(shared_).context("open topics"));
    else
        log = TRY(journal::SegmentLog::open(shared_.files, shared_.clock, journal).context("open topics"));
    queue_ = TRY(queue::Queue::open(std::move(log), shared_.clock, queue).context("open topics"));
    if (shared_.cluster != nullptr)
        members_.emplace(*shared_.cluster->parts->raft, *shared_.cluster->parts->topics, shared_.cluster->file.node);
    return {};
}

Status TopicLogComponent::listen() {
    queue_->start_retention();
    return {};
}

void TopicLogComponent::start() {
    if (members_) work_.emplace("topic-members", MEMBERS_MS, [this] { members_->tick(); });
}

Status TopicLogComponent::copy_to(const SnapshotRequest& request) {
    const std::string to = request.directory + "/topics";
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

void TopicLogComponent::add_status(api::StatusFacts& out) const {
    const queue::QueueStatus q = queue_->snapshot();
    out.stores.push_back({.id = "topics",
                          .title = "Topics",
                          .bytes = q.log_bytes,
                          .bytes_per_day = std::nullopt,
                          .kept = format_duration_ms(shared_.config.kafka.retention_ms),
                          .files = q.log_segments,
                          .series = 0,
                          .samples = 0,
                          .detail = fmt::format("{} of {} bytes written", q.log_used_bytes, q.log_bytes),
                          .damaged = q.quarantined.size()});
    out.memory.parts.push_back({.title = "topics: buffers", .bytes = q.ring_bytes + q.pending_bytes});
}

void TopicLogComponent::stop() {
    work_.reset();
    if (queue_) queue_->close();
}

}  // namespace belfry::app
