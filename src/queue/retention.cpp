#include "base/log.h"
#include "queue/impl.h"
#include "queue/stats.h"

#include <unordered_map>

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

// A share of a large disk is far more than flushes and compactions need.
constexpr uint64_t FULL_FREE_BYTES_MAX = 2ULL << 30;
constexpr uint64_t LOW_FREE_BYTES_MAX = 10ULL << 30;
// On a full disk, a spool may hold this much, if it leaves that much free.
constexpr uint64_t FULL_DISK_SPOOL_BYTES_MAX = 32ULL << 20;
constexpr uint64_t FULL_DISK_SPOOL_FREE_BYTES_MIN = 4ULL << 20;

uint64_t free_bytes_at(const DiskSpace& disk, double used_ratio) {
    return static_cast<uint64_t>(static_cast<double>(disk.total_bytes) * (1 - used_ratio));
}

DiskGuard guard_of(const QueueConfig& config, const DiskSpace& disk) {
    const uint64_t required_bytes = required_free_bytes(config, disk);
    const double used = disk.used_ratio();
    if (disk.free_bytes < required_bytes || (used >= config.disk_full_ratio && disk.free_bytes == required_bytes))
        return DiskGuard::full;
    const bool is_capped = config.disk_low_ratio == QueueConfig().disk_low_ratio &&
                           disk.free_bytes >= std::max(LOW_FREE_BYTES_MAX, 3 * required_bytes);
    return used >= config.disk_low_ratio && !is_capped ? DiskGuard::low : DiskGuard::ok;
}

}  // namespace

uint64_t required_free_bytes(const QueueConfig& config, const DiskSpace& disk) {
    const uint64_t cap = config.disk_full_ratio == QueueConfig().disk_full_ratio ? FULL_FREE_BYTES_MAX : UINT64_MAX;
    return std::max(std::min(free_bytes_at(disk, config.disk_full_ratio), cap), config.disk_reserve_bytes);
}

// Each class leaves a part of the free space, and then of the preallocated reserve, to the more important ones.
bool Queue::Impl::fits_reserve(uint64_t bytes, Admission admission) const {
    const auto leaves = [&](uint64_t free_bytes, uint64_t preallocated_bytes) {
        return (!reserve.is_in_use && disk.free_bytes >= free_bytes) || reserve.left_bytes > preallocated_bytes + bytes;
    };
    if (admission == Admission::monitoring) return leaves(config.disk_reserve_bytes / 2, reserve.bytes / 4);
    if (admission == Admission::metadata) return leaves(config.disk_reserve_bytes / 4, reserve.bytes / 32);
    return admission == Admission::cleanup;
}

void Queue::Impl::check_disk() {
    unchecked_bytes = 0;
    const auto space = log->space();
    if (!space.ok()) return;  // counted nowhere: the next append says more
    journal::LogReserve current = log->reserve();
    DiskGuard guard = current.is_in_use ? DiskGuard::full : guard_of(config, *space);
    const bool fits_spool = guard == DiskGuard::full && !current.is_in_use &&
                            space->free_bytes >= FULL_DISK_SPOOL_FREE_BYTES_MIN &&
                            log->size().used_bytes <= FULL_DISK_SPOOL_BYTES_MAX;
    DiskGuard before = DiskGuard::ok;
    {
        const std::lock_guard lock(mutex);
        is_spool_cramped = spool_bytes_max && fits_spool;
        if (is_spool_cramped) guard = DiskGuard::low;
        before = std::exchange(disk_guard, guard);
        disk = *space;
        // The WAL grows into free space first, so the same budget has to limit that growth.
        if (before == DiskGuard::full && disk.free_bytes < config.disk_reserve_bytes / 2)
            current.left_bytes = std::min(current.left_bytes, reserve.left_bytes);
        reserve = current;
    }
    if (before == guard) return;
    if (guard == DiskGuard::full)
        log_error("queue", "disk is full; rejecting writes", {{"free_bytes", space->free_bytes}});
    else if (guard == DiskGuard::low)
        log_warn("queue",
                 config.own_topics ? "disk is almost full; the WAL retains only what consumers need"
                                   : "disk is almost full; producers will be rejected before they fill it",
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
    producer_limit = find_producer_limit();
    for (const journal::PartitionState& p : known)
        if (const auto at = places.find(p.id); at != places.end()) partitions[at->second].begin = p.begin_offset;
}

ProducerLimit Queue::Impl::find_producer_limit() const {
    if (disk_guard == DiskGuard::full) return ProducerLimit::disk_full;
    if (log_used_bytes - std::min(log_used_bytes, log_held_bytes) > config.topic_bytes_max) return ProducerLimit::size;
    // Metrics, logs and traces share the disk, and stop when it is full. Producers must not be what fills it.
    const bool crowds = log_used_bytes + required_free_bytes(config, disk) > disk.free_bytes;
    return disk_guard == DiskGuard::low && crowds ? ProducerLimit::disk_share : ProducerLimit::none;
}

void Queue::reject_producers(std::set<journal::PartitionId> partitions) {
    const std::lock_guard lock(impl_->mutex);
    impl_->over_share = std::move(partitions);
}

void Queue::use_as_spool(uint64_t bytes_max) {
    {
        const std::lock_guard lock(impl_->mutex);
        impl_->spool_bytes_max = std::min(bytes_max, impl_->config.log_bytes_max / 2);
    }
    impl_->on_writer([this] { impl_->check_disk(); });
}

uint64_t Queue::overflow_offset(uint32_t topic) const {
    const std::lock_guard lock(impl_->mutex);
    const PartitionState* partition = impl_->find(topic, 0);
    return partition == nullptr ? 0 : partition->overflow_offset;
}

void Queue::Impl::mark_overflow(const std::vector<LogPart>& parts) {
    const std::lock_guard lock(mutex);
    if (!spool_bytes_max) return;
    uint64_t newer_bytes = bytes_of(parts);
    for (size_t i = 0; i + 1 < parts.size() && newer_bytes > *spool_bytes_max; ++i) {
        newer_bytes -= parts[i].used_bytes;
        for (const auto& [id, end] : parts[i].end_offsets)
            if (const auto at = places.find(id); at != places.end()) partitions[at->second].overflow_offset = end;
    }
}

LogUse Queue::log_use() const {
    const std::lock_guard lock(impl_->mutex);
    return {.used_bytes = impl_->log_used_bytes, .limit = impl_->producer_limit};
}

bool Queue::Impl::is_kept(const LogPart& part, uint64_t newer_bytes, Cheap cheap) const {
    if (part.archived) return false;
    if (is_held_for_cluster(part, newer_bytes)) return true;
    const int64_t now_ms = clock.settled_ms();
    const bool low = disk_guard != DiskGuard::ok;
    // A lagging consumer must not exhaust the WAL size limit. A spool's readers need time to drop their overflow.
    const uint64_t lag_bytes_max = spool_bytes_max ? config.log_bytes_max / 4 * 3 : config.log_bytes_max / 2;
    for (const auto& [id, end] : part.end_offsets) {
        const auto at = places.find(id);
        if (at == places.end() || at->second == groups_place) continue;  // the log's own; written anew
        const PartitionState& partition = partitions[at->second];
        for (const auto& consumer : partition.consumers) {
            if (consumer->stored >= end) continue;
            const ConsumerOptions& wants = consumer->options;
            const bool is_asked = cheap == Cheap::all_are_asked || (cheap == Cheap::are_asked && wants.saves_cheaply);
            if (wants.policy == ConsumerPolicy::must && !is_asked) return true;
            if (wants.policy == ConsumerPolicy::may_lag && newer_bytes <= std::min(wants.keep_bytes, lag_bytes_max) &&
                part.newest_ms > now_ms - wants.keep_ms)
                return true;
        }
        const bool built_in = is_own(partition);
        // Stores have a copy of a built-in topic's records. For a user topic, the log is the only copy.
        if (built_in && (low || newer_bytes > config.retention_bytes)) continue;
        const int64_t keep_ms = built_in ? config.retention_ms : keep_ms_of(partition);
        // A follower's own clock must not expire what the leader has not released.
        const bool is_expired = partition.expiry == Expiry::by_time && part.newest_ms <= now_ms - keep_ms;
        if (keep_ms > 0 && !is_expired && end > partition.released_below) return true;
    }
    return false;
}

/// Asks consumers to flush whose stores keep too much of the log alive.
void Queue::Impl::mark_flushes(const std::vector<LogPart>& parts) {
    const std::lock_guard lock(mutex);
    struct Held {
        uint64_t bytes = 0;
        uint64_t alone_bytes = 0;  // in parts that only consumers that save cheaply still need
    };
    std::unordered_map<const ConsumerState*, Held> by_consumer;
    uint64_t newer_bytes = bytes_of(parts);
    for (const LogPart& part : parts) {
        const bool waits = !is_kept(part, newer_bytes, Cheap::are_asked);
        newer_bytes -= part.used_bytes;
        for (const auto& [id, end] : part.end_offsets) {
            const auto at = places.find(id);
            if (at == places.end()) continue;
            for (const auto& consumer : partitions[at->second].consumers) {
                if (end <= consumer->stored) continue;
                Held& held = by_consumer[consumer.get()];
                held.bytes += part.used_bytes;
                if (waits) held.alone_bytes += part.used_bytes;
            }
        }
    }
    for (PartitionState& partition : partitions) {
        for (const auto& consumer : partition.consumers) {
            if (consumer->options.policy == ConsumerPolicy::may_lag) continue;  // it has nothing to flush
            const auto [held, held_alone] = by_consumer[consumer.get()];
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
        end_last = ((below == last.end_index || is_spool_cramped) && last.used_bytes > config.trim_bytes) ||
                   (std::exchange(stored_moved, false) && last.used_bytes > STORED_END_FACTOR * config.trim_bytes);
        for (const LogPart& part : parts) {
            if (part.end_index > below || (&part == &last && !end_last)) break;
            for (const auto& [id, end] : part.end_offsets)
                if (const auto at = places.find(id); at != places.end() && at->second == groups_place)
                    renew = renew || end > groups_begin;
        }
    }
    if (renew && follows) return;  // the leader writes them anew
    // A full disk cannot start a new segment, but deleting the older ones frees space.
    const Status ended = end_last ? log->end_part() : Status();
    Status done = !renew ? Status() : ended.ok() ? renew_groups() : ended;
    if (done.ok()) done = log->forget_below(below);
    if (done.ok()) done = ended;
    if (!done.ok()) log_warn("queue", "retention failed; retrying later", {{"error", done.error().message}});
    if (shared == nullptr) return;
    std::vector<LogPart> held = below > 0 ? log->parts() : std::vector<LogPart>();
    std::erase_if(held, [&](const LogPart& part) { return part.end_index > below; });
    const std::lock_guard lock(mutex);
    log_held_bytes = bytes_of(held);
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
    mark_overflow(parts);
    mark_flushes(parts);
    if (config.own_topics) request_early_flushes(parts);
    retire(parts);
    measure_log();
}

}  // namespace belfry::queue
