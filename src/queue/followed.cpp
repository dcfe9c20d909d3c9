#include "base/log.h"
#include "journal/format.h"
#include "queue/impl.h"

namespace belfry::queue {

/// Takes what the leader's queue appended. Stores read it as if it had been appended here.
void Queue::Impl::take_news() {
    while (true) {
        const auto slice = shared->follow();
        if (!slice.ok()) {
            log_error("queue", "cannot read the replicated WAL; retrying", {{"error", slice.error().message}});
            break;
        }
        if (slice->blocks.empty()) break;
        auto buffer = slice->buffers.begin();
        for (const journal::LogBlock& block : slice->blocks) {
            const char* const begin = block.body.data();
            while (!block.body.empty() && (begin < (*buffer)->data() || begin >= (*buffer)->data() + (*buffer)->size()))
                ++buffer;  // blocks and buffers have the same order
            take_block(block, *buffer);
        }
    }
    const std::lock_guard lock(mutex);
    follows = !shared->leads();
    epoch = log->term();
    ++news_count;
    grown.notify_all();
}

void Queue::Impl::take_block(const journal::LogBlock& block, const std::shared_ptr<const std::string>& buffer) {
    if (block.partition == 0) {
        if ((block.flags & journal::LogEntry::DECLARES) == 0) return;
        const auto declared = journal::decode_declaration(block.body);
        const Status added = declared.ok() ? add_known(declared->name, declared->id) : Status(declared.error());
        if (!added.ok()) log_error("queue", "cannot read a new topic", {{"error", added.error().message}});
        return;
    }
    const std::lock_guard lock(mutex);
    const auto at = places.find(block.partition);
    if (at == places.end()) return;
    PartitionState& partition = partitions[at->second];
    if (block.offset < partition.end) return;  // it was there when the queue was opened
    partition.end = block.offset + block.record_count;
    if ((block.flags & journal::LogEntry::FILLER) != 0) return;
    if (at->second == groups_place) {
        if (GroupPositions::holds_all(block.body)) groups_begin = block.offset;
        const Status applied = groups.apply(block.body);
        if (!applied.ok())
            log_warn("queue", "skipping unreadable consumer group offsets", {{"error", applied.error().message}});
        return;
    }
    auto record = std::make_shared<Record>();
    record->topic = partition.topic;
    record->partition = partition.number;
    record->record_count = block.record_count;
    record->offset = block.offset;
    record->time_ms = block.time_ms;
    record->arrived_ms = clock.monotonic_ms();
    record->payload = block.body;
    record->buffer = buffer;
    partition.live_bytes += block.body.size();
    for (const auto& consumer : partition.consumers) {
        // After a start a store may have more than is known to be committed.
        if (block.offset < consumer->position) consumer->applied_live_bytes += block.body.size();
        consumer->arrived.notify_one();
    }
    partition.announce_commit();
    ring.push(at->second, std::move(record));
}

}  // namespace belfry::queue
