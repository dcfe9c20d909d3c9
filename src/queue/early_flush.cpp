// All stores share the WAL, so a few unflushed records of one store pin everything that the others have flushed.
#include "queue/impl.h"

namespace belfry::queue {

namespace {
constexpr uint64_t PINNED_FACTOR = 8;  // x trim_bytes: less is not worth a flush
constexpr uint64_t RELEASE_RATIO = 4;  // WAL bytes released per byte flushed early
constexpr int64_t PINNED_MS = 30'000;  // also the shortest interval between two early flushes

bool pins(const ConsumerState& consumer, uint64_t end_offset) {
    return consumer.options.policy == ConsumerPolicy::must && consumer.stored < end_offset;
}

}  // namespace

std::vector<uint64_t> Queue::Impl::unflushed_bytes() const {
    std::vector<uint64_t> from;
    std::unique_lock lock(mutex);
    for (const PartitionState& partition : partitions) {
        if (partition.id >= from.size()) from.resize(partition.id + 1, UINT64_MAX);
        for (const auto& consumer : partition.consumers)
            if (pins(*consumer, partition.end) && !consumer->options.saves_cheaply)
                from[partition.id] = std::min(from[partition.id], consumer->stored);
    }
    lock.unlock();
    return log->live_bytes(from);
}

std::vector<ConsumerState*> Queue::Impl::pinning_consumers(const std::vector<journal::LogPart>& parts,
                                                           const std::vector<uint64_t>& unflushed) const {
    uint64_t total_bytes = 0;
    for (const journal::LogPart& part : parts)
        total_bytes += part.used_bytes;
    std::map<ConsumerState*, uint64_t> pinned_from;  // bytes before the first segment that the consumer needs
    std::set<journal::PartitionId> flushing;
    uint64_t flush_bytes = 0;
    uint64_t released_bytes = 0;
    uint64_t worthwhile_bytes = 0;  // the longest run of oldest segments that is worth its flushes
    for (const journal::LogPart& part : parts) {
        if (is_kept(part, total_bytes - released_bytes, Cheap::all_are_asked)) break;
        for (const auto& [id, end] : part.end_offsets) {
            const auto at = places.find(id);
            if (at == places.end() || id >= unflushed.size()) continue;
            for (const auto& consumer : partitions[at->second].consumers) {
                if (!pins(*consumer, end)) continue;
                pinned_from.try_emplace(consumer.get(), released_bytes);
                if (!consumer->options.saves_cheaply && flushing.insert(id).second) flush_bytes += unflushed[id];
            }
        }
        released_bytes += part.used_bytes;
        if (released_bytes > RELEASE_RATIO * flush_bytes) worthwhile_bytes = released_bytes;
    }
    std::vector<ConsumerState*> out;
    for (const auto& [consumer, from_bytes] : pinned_from)
        if (worthwhile_bytes > from_bytes + PINNED_FACTOR * config.trim_bytes) out.push_back(consumer);
    return out;
}

void Queue::Impl::request_early_flushes(const std::vector<journal::LogPart>& parts) {
    const std::vector<uint64_t> unflushed = unflushed_bytes();
    const int64_t now_ms = clock.monotonic_ms();
    const std::lock_guard lock(mutex);
    const std::vector<ConsumerState*> pinning = pinning_consumers(parts, unflushed);
    if (pinning.empty() || !retention_on) return pinned_since_ms.reset();
    if (!pinned_since_ms) pinned_since_ms = now_ms;
    if (now_ms - *pinned_since_ms < PINNED_MS) return;
    pinned_since_ms.reset();
    for (ConsumerState* const consumer : pinning) {
        consumer->flush_wanted = true;
        consumer->arrived.notify_all();
    }
}

}  // namespace belfry::queue
