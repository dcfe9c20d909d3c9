#include "base/log.h"
#include "queue/impl.h"
#include "queue/stats.h"

namespace belfry::queue {

namespace {
using journal::LogPart;
constexpr uint64_t STORED_END_FACTOR = 8;  // x trim_bytes: see retire()

uint64_t bytes_of(const std::vector<LogPart>& parts) {
    uint64_t out = 0;
    for (const LogPart& part : parts)
        out += part.used_bytes;
    return out;
}

}  // namespace

void Queue::Impl::check_disk() {
    const auto space = log->space();
    if (!space.ok()) return;  // counted nowhere: the next append says more
    const double used = space->used_ratio();
    DiskGuard guard = DiskGuard::ok;
    if (used >= config.disk_full_ratio || space->free_bytes < config.disk_reserve_bytes)
        guard = DiskGuard::full;
    else if (used >= config.disk_low_ratio)
        guard = DiskGuard::low;
    DiskGuard before = DiskGuard::ok;
    {
        const std::lock_guard lock(mutex);
        before = std::exchange(disk_guard, guard);
        disk = *space;
    }
    if (before == guard) return;
    if (guard == DiskGuard::full)
        log_error("queue", "disk is full; rejecting writes", {{"free_bytes", space->free_bytes}});
    else if (guard == DiskGuard::low)
        log_warn("queue",
                 config.own_topics ? "disk is almost full; the WAL retains only what stores need"
                                   : "disk is almost full; producers will be rejected when it is full",
                 {{"free_bytes", space->free_bytes}});
    else
        log_info("queue", "disk space recovered", {{"free_bytes", space->free_bytes}});
}

void Queue::Impl::measure_log() {
    const journal::LogSize size = log->size();
    const auto known = log->partitions();
    log_bytes_now.set(static_cast<double>(size.allocated_bytes));
    const std::lock_guard lock(mutex);
    log_used_bytes = size.used_bytes;
    log_allocated_bytes = size.allocated_bytes;
    log_segments = size.parts;
    for (const journal::PartitionState& p : known)
        if (const auto at = places.find(p.id); at != places.end()) partitions[at->second].begin = p.begin_offset;
}

bool Queue::Impl::is_kept(const LogPart& part, uint64_t newer_bytes, Cheap cheap) const {
    if (part.archived) return false;
    const int64_t now_ms = clock.settled_ms();
    const bool low = disk_guard != DiskGuard::ok;
    for (const auto& [id, end] : part.end_offsets) {
        const auto at = places.find(id);
        if (at == places.end() || at->second == groups_place) continue;  // the log's own; written anew
        const PartitionState& partition = partitions[at->second];
        for (const auto& consumer : partition.consumers) {
            if (consumer->stored >= end) continue;
            const ConsumerOptions& wants = consumer->options;
            if (wants.policy == ConsumerPolicy::must && (cheap == Cheap::count || !wants.saves_cheaply)) return true;
            // half: appends must not be refused for what only a laggard needs
            if (wants.policy == ConsumerPolicy::may_lag && !low &&
                newer_bytes <= std::min(wants.keep_bytes, config.log_bytes_max / 2) &&
                part.newest_ms > now_ms - wants.keep_ms)
                return true;
        }
        const bool built_in = is_own(partition);
        // Stores have a copy of a built-in topic's records. For a user topic, the log is the only copy.
        if (low && built_in) continue;
        if (!is_retained(partition, part, end, now_ms)) continue;
        if (topics[partition.topic].eviction == Eviction::forbidden ||
            newer_bytes <= (built_in ? config.retention_bytes : config.topic_retention_bytes))
            return true;
    }
    return false;
}

bool Queue::Impl::is_retained(const PartitionState& partition,
                              const LogPart& part,
                              uint64_t end,
                              int64_t now_ms) const {
    const int64_t keep_ms =
        is_own(partition) ? config.retention_ms : topics[partition.topic].keep_ms.value_or(config.topic_retention_ms);
    return keep_ms > 0 && part.newest_ms > now_ms - keep_ms && end > partition.released_below;
}

/// Finds the protected partitions that keep the log above `topic_retention_bytes`, and stops or resumes producers.
void Queue::Impl::mark_blockers(const std::vector<LogPart>& parts) {
    const int64_t now_ms = clock.settled_ms();
    const uint64_t used_bytes = bytes_of(parts);
    const bool rejects = used_bytes > config.topic_bytes_max;
    std::string oldest_blocker;
    {
        const std::lock_guard lock(mutex);
        for (PartitionState& partition : partitions)
            partition.blocks_eviction = false;
        uint64_t newer_bytes = used_bytes;
        for (const LogPart& part : parts) {
            if (newer_bytes <= config.topic_retention_bytes) break;
            newer_bytes -= part.used_bytes;
            for (const auto& [id, end] : part.end_offsets) {
                const auto at = places.find(id);
                if (at == places.end() || at->second == groups_place) continue;
                PartitionState& partition = partitions[at->second];
                const TopicState& topic = topics[partition.topic];
                if (topic.eviction == Eviction::allowed || !is_retained(partition, part, end, now_ms)) continue;
                partition.blocks_eviction = true;
                if (oldest_blocker.empty()) oldest_blocker = topic.name;
            }
        }
        if (std::exchange(rejects_producers, rejects) == rejects) return;
    }
    if (rejects)
        log_error("queue",
                  "topics exceed kafka.retention_bytes and the oldest segment is still needed; rejecting producers",
                  {{"bytes", used_bytes}, {"retained_topic", oldest_blocker}});
    else
        log_info("queue", "topics are within their size limit again; accepting producers", {{"bytes", used_bytes}});
}

/// Asks consumers to flush whose stores keep too much of the log alive.
void Queue::Impl::mark_flushes(const std::vector<LogPart>& parts) {
    const std::lock_guard lock(mutex);
    std::vector<bool> waits;  // for those that save cheaply, and for nobody else
    uint64_t newer_bytes = bytes_of(parts);
    for (const LogPart& part : parts) {
        waits.push_back(!is_kept(part, newer_bytes, Cheap::are_asked));
        newer_bytes -= part.used_bytes;
    }
    for (PartitionState& partition : partitions) {
        for (const auto& consumer : partition.consumers) {
            if (consumer->options.policy == ConsumerPolicy::may_lag) continue;  // it has nothing to flush
            uint64_t held = 0;
            uint64_t held_alone = 0;
            for (size_t i = 0; i < parts.size(); ++i) {
                const auto end = std::ranges::find(parts[i].end_offsets, partition.id,
                                                   &std::pair<journal::PartitionId, uint64_t>::first);
                if (end == parts[i].end_offsets.end() || end->second <= consumer->stored) continue;
                held += parts[i].used_bytes;
                if (waits[i]) held_alone += parts[i].used_bytes;
            }
            const bool alone = consumer->options.saves_cheaply && held_alone > config.trim_bytes;
            if (alone || held > config.unstored_bytes_max ||
                (disk_guard != DiskGuard::ok && is_own(partition) && held > config.trim_bytes)) {
                if (!consumer->flush_wanted) consumer->arrived.notify_all();
                consumer->flush_wanted = true;
            }
        }
    }
}

/// Oldest first, every part of the log that no `must` consumer needs and no retention keeps; and the last one too when all
/// of it is stored, so that a log at rest takes next to nothing.
void Queue::Impl::retire(const std::vector<LogPart>& parts) {
    bool end_last = false;
    bool renew = false;  // positions of groups would go
    uint64_t below = 0;
    {
        const std::lock_guard lock(mutex);
        if (!retention_on) return;
        uint64_t newer_bytes = bytes_of(parts);
        for (const LogPart& part : parts) {
            if (is_kept(part, newer_bytes, Cheap::count)) break;
            below = part.end_index;
            newer_bytes -= part.used_bytes;
        }
        const LogPart& last = parts.back();
        // All of the last part may go; or a store has just flushed most of it, so that ending it now lets it go at the next
        // flush and not when it is full.
        end_last = (below == last.end_index && last.used_bytes > config.trim_bytes) ||
                   (std::exchange(stored_moved, false) && last.used_bytes > STORED_END_FACTOR * config.trim_bytes);
        for (const LogPart& part : parts) {
            if (part.end_index > below || (&part == &last && !end_last)) break;
            for (const auto& [id, end] : part.end_offsets)
                if (const auto at = places.find(id); at != places.end() && at->second == groups_place)
                    renew = renew || end > groups_begin;
        }
    }
    Status done;
    if (renew && follows) return;  // the leader writes them anew
    if (end_last) done = log->end_part();
    if (done.ok() && renew) done = renew_groups();
    if (done.ok()) done = log->forget_below(below);
    if (!done.ok()) log_warn("queue", "retention failed; retrying later", {{"error", done.error().message}});
}

void Queue::Impl::housekeep() {
    check_disk();
    const Status ticked = log->tick();
    if (!ticked.ok()) {
        const std::lock_guard lock(mutex);
        failed = failed || log->failed();
        return;
    }
    const std::vector<LogPart> parts = log->parts();
    mark_flushes(parts);
    retire(parts);
    if (config.topic_retention_bytes != UINT64_MAX) mark_blockers(log->parts());
    measure_log();
}

}  // namespace belfry::queue
