// Records that no client waits for share a later sync; see `Durability::lazy`.
#include "queue/impl.h"

namespace belfry::queue {

Status Queue::Impl::commit_blocks(const Ticket::Group& group, uint64_t index) {
    const auto is_lazy = [](const PendingRecord& one) { return one.record.durability == Durability::lazy; };
    if (shared != nullptr || config.lazy_sync_ms == 0 || !std::ranges::all_of(group.records, is_lazy)) {
        TRY(log->commit(index));
        note_synced();
        return {};
    }
    {
        // Before the commit, which makes the blocks readable.
        const std::lock_guard lock(mutex);
        lazy_index = index + 1;
        for (const PendingRecord& one : group.records)
            partitions[one.place].lazy_index = lazy_index;
        lazy_deadline_ms = std::min(lazy_deadline_ms, clock.monotonic_ms() + config.lazy_sync_ms);
    }
    return log->commit_lazily(index);
}

void Queue::Impl::note_synced() {
    if (synced_index == lazy_index) return;
    const std::lock_guard lock(mutex);
    synced_index = lazy_index;
    lazy_deadline_ms = INT64_MAX;
}

Status Queue::Impl::sync_lazy_blocks() {
    if (synced_index == lazy_index) return {};
    // A failed commit may have removed the last blocks.
    Status synced = log->commit(std::min(lazy_index, log->high_watermark()) - 1);
    if (synced.ok()) {
        note_synced();
        return {};
    }
    const std::lock_guard lock(mutex);
    failed = failed || log->failed();
    lazy_deadline_ms = INT64_MAX;  // a failed sync is never retried
    return synced;
}

Status Queue::sync() const {
    Impl& m = *impl_;
    if (const std::lock_guard lock(m.mutex); m.synced_index == m.lazy_index) return {};
    Status synced = make_error(Code::unavailable, "the queue is closing");
    m.on_writer([&] { synced = m.sync_lazy_blocks(); });
    return synced;
}

}  // namespace belfry::queue
