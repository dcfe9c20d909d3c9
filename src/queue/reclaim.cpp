// Retention within a partition, and garbage collection of the space that it frees.
#include "queue/impl.h"

namespace belfry::queue {

namespace {
constexpr uint64_t SLACK_FACTOR = 8;      // x trim_bytes
constexpr double URGENT_RATIO = 0.9;      // of topic_bytes_max
constexpr uint64_t GARBAGE_DIVISOR = 10;  // at the size limit, a tenth of garbage ends the open segment
}  // namespace

Result<journal::TrimPoint> Queue::trim_point(uint32_t topic, uint32_t partition, journal::Trim trim) const {
    std::unique_lock lock(impl_->mutex);
    const PartitionState* const found = impl_->find(topic, partition);
    const std::shared_ptr<const journal::Log> log = impl_->log;
    if (found == nullptr || !log) return make_error(Code::unavailable, "partition {} is not open", partition);
    trim.partition = found->id;
    lock.unlock();
    return log->trim_point(trim);
}

std::unique_lock<std::mutex> Queue::pause_reclaim() {
    return std::unique_lock(impl_->reclaim_mutex);
}

Result<std::vector<uint64_t>> Queue::Impl::live_offsets(const journal::Log& from) const {
    std::vector<uint64_t> out{UINT64_MAX};                  // the log's own blocks
    std::vector<std::pair<journal::Trim, uint64_t>> timed;  // with the offset that consumers need
    const int64_t now_ms = clock.settled_ms();
    std::unique_lock lock(mutex);
    for (const PartitionState& partition : partitions) {
        if (partition.id >= out.size()) out.resize(partition.id + 1);
        if (partition.topic >= topics.size() || is_own(partition)) continue;
        uint64_t needed = partition.end;
        for (const auto& consumer : partition.consumers)
            needed = std::min(needed, consumer->stored);
        const int64_t keep_ms = keep_ms_of(partition);
        out[partition.id] = keep_ms == 0 ? needed : std::min(needed, partition.released_below);
        // The broker expires its topics by `release_below`. Others expire here.
        if (keep_ms != INT64_MAX && out[partition.id] < needed && partition.expiry == Expiry::by_time)
            timed.push_back(
                {{.partition = partition.id, .from = out[partition.id], .oldest_ms = now_ms - keep_ms}, needed});
    }
    lock.unlock();
    for (const auto& [trim, needed] : timed)
        out[trim.partition] = std::min(needed, TRY(from.trim_point(trim)).offset);
    return out;
}

Result<std::vector<uint64_t>> Queue::live_bytes() const {
    const Impl& m = *impl_;
    std::unique_lock lock(m.mutex);
    const std::shared_ptr<const journal::Log> log = m.log;
    lock.unlock();
    if (!log) return make_error(Code::unavailable, "the queue is closed");
    std::vector<uint64_t> from = TRY(m.live_offsets(*log));
    lock.lock();
    for (const PartitionState& partition : m.partitions)  // a consumer may still hold released records
        if (partition.id < from.size()) from[partition.id] = std::max(from[partition.id], partition.released_below);
    lock.unlock();
    return log->live_bytes(from);
}

bool Queue::Impl::needs_space() const {
    return disk_guard != DiskGuard::ok ||
           static_cast<double>(log_used_bytes) > URGENT_RATIO * static_cast<double>(config.topic_bytes_max);
}

uint64_t Queue::Impl::archivable_below(const std::vector<journal::LogPart>& parts, bool asks_to_save) {
    const std::lock_guard lock(mutex);
    uint64_t newer_bytes = 0;
    for (const journal::LogPart& part : parts)
        newer_bytes += part.used_bytes;
    uint64_t below = 0;
    for (const journal::LogPart& part : parts) {
        bool stays = is_held_for_cluster(part, newer_bytes);
        for (const auto& [id, end] : part.end_offsets) {
            const auto at = places.find(id);
            if (part.archived || at == places.end() || at->second == groups_place) continue;
            const PartitionState& partition = partitions[at->second];
            for (const auto& consumer : partition.consumers) {
                if (consumer->options.policy != ConsumerPolicy::must || consumer->stored >= end) continue;
                // An archive keeps the records that consumers need. So a compactor, which may wait for days
                // (min.compaction.lag.ms), does not pin the garbage of other partitions. The broker's metadata, which has
                // no retention, stays in place because it protects the segments of topics that are not open yet.
                stays = stays || keep_ms_of(partition) == 0;
                if (asks_to_save && consumer->options.saves_cheaply && &part != &parts.back())
                    consumer->flush_wanted = true;
            }
        }
        if (stays) break;
        below = part.end_index;
        newer_bytes -= part.used_bytes;
    }
    return below;
}

Result<bool> Queue::reclaim() {
    Impl& m = *impl_;
    const auto one_at_a_time = pause_reclaim();
    std::unique_lock lock(m.mutex);
    const std::shared_ptr<journal::Log> log = m.log;
    if (!log || !m.retention_on) return false;
    journal::Reclaim plan{.live_from = {}, .urgent = m.needs_space()};
    plan.slack_bytes = (plan.urgent ? 1 : SLACK_FACTOR) * m.config.trim_bytes;
    const bool is_full = m.producer_limit == ProducerLimit::size;
    lock.unlock();
    // In this order: an owner extends a partition's retention before its consumer lets the affected segments go.
    plan.below_index = m.archivable_below(log->parts(), false);
    plan.live_from = TRY(m.live_offsets(*log));
    uint64_t live_bytes = 0;
    for (const uint64_t bytes : log->live_bytes(plan.live_from))
        live_bytes += bytes;
    const uint64_t used_bytes = log->size().used_bytes;
    if (used_bytes > live_bytes + plan.slack_bytes) (void)m.archivable_below(log->parts(), true);
    journal::Reclaimed done = TRY(log->reclaim(plan));
    // Without producers the open segment never fills up, and the broker's checkpoint in it keeps it from being reclaimed.
    const bool is_much_garbage = used_bytes > live_bytes + std::max(plan.slack_bytes, used_bytes / GARBAGE_DIVISOR);
    if (done == journal::Reclaimed::nothing && is_full && is_much_garbage &&
        log->parts().back().used_bytes > plan.slack_bytes)
        done = journal::Reclaimed::needs_part;
    if (done == journal::Reclaimed::nothing) return false;
    Status ended;
    m.on_writer([&] {
        if (done == journal::Reclaimed::needs_part) ended = m.log->end_part();
        m.housekeep();
    });
    TRY(Status(ended));
    return done == journal::Reclaimed::some;
}

}  // namespace belfry::queue
