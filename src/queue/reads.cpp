// Reading without a consumer.
#include "queue/impl.h"

namespace belfry::queue {

std::vector<RecordPtr> records_of(const journal::LogSlice& slice, uint32_t topic, uint32_t partition) {
    std::vector<RecordPtr> out;
    for (const journal::LogBlock& block : slice.blocks) {
        auto record = std::make_shared<Record>();
        record->topic = topic;
        record->partition = partition;
        record->record_count = block.record_count;
        record->offset = block.offset;
        record->time_ms = block.time_ms;
        record->payload = block.body;
        for (const auto& buffer : slice.buffers)
            if (block.body.data() >= buffer->data() && block.body.data() <= buffer->data() + buffer->size())
                record->buffer = buffer;
        out.push_back(std::move(record));
    }
    return out;
}

Result<std::vector<RecordPtr>> Queue::read(
    uint32_t topic, uint32_t partition, uint64_t offset, uint64_t limit_bytes, uint32_t head_bytes) const {
    std::vector<RecordPtr> out = TRY(read_unsynced(topic, partition, offset, limit_bytes, head_bytes));
    if (out.empty()) return out;
    // The reader may save its offset anywhere, so it gets only synced records.
    std::unique_lock lock(impl_->mutex);
    const bool has_lazy_records = std::as_const(*impl_).find(topic, partition)->lazy_index > impl_->synced_index;
    lock.unlock();
    if (has_lazy_records) TRY(sync());
    return out;
}

Result<std::vector<RecordPtr>> Queue::read_unsynced(
    uint32_t topic, uint32_t partition, uint64_t offset, uint64_t limit_bytes, uint32_t head_bytes) const {
    const Impl& m = *impl_;
    std::vector<RecordPtr> out;
    std::unique_lock lock(m.mutex);
    const PartitionState* const found = m.find(topic, partition);
    if (found == nullptr) return make_error(Code::not_found, "topic {} has no partition {}", topic, partition);
    if (offset >= found->end) return out;
    if (m.ring.read(m.topics[topic].places[partition], offset, limit_bytes, out)) return out;
    const std::shared_ptr<const journal::Log> log = m.log;
    if (!log) return make_error(Code::unavailable, "the queue is closed");
    const journal::PartitionId id = found->id;
    lock.unlock();
    while (true) {
        const auto slice =
            TRY(log->read({.partition = id, .offset = offset, .limit_bytes = limit_bytes, .head_bytes = head_bytes}));
        if (!slice.blocks.empty() || slice.next_offset <= offset) return records_of(slice, topic, partition);
        offset = slice.next_offset;  // past corrupt blocks: an empty result means that no record follows
    }
}

Status Queue::copy_log(const std::function<Status()>& copy) {
    Status done = make_error(Code::unavailable, "the queue is closing");
    impl_->on_writer([&] {
        done = impl_->log->end_part();
        if (done.ok()) done = copy();
    });
    return done;
}

uint64_t Queue::wait_for_commit(uint64_t seen, int64_t timeout_ms) const {
    const Impl& m = *impl_;
    std::unique_lock lock(m.mutex);
    const auto state = [&] { return m.sync_count + m.news_count; };
    m.grown.wait_for(lock, std::chrono::milliseconds(timeout_ms), [&] { return m.closing || state() != seen; });
    return state();
}

void Queue::keep_topic(uint32_t topic, int64_t keep_ms) {
    const std::lock_guard lock(impl_->mutex);
    if (topic < impl_->topics.size()) impl_->topics[topic].keep_ms = keep_ms;
}

void Queue::keep_partition(uint32_t topic, uint32_t partition, int64_t keep_ms, Expiry expiry) {
    Impl& m = *impl_;
    const std::lock_guard lock(m.mutex);
    if (m.find(topic, partition) == nullptr) return;
    PartitionState& state = m.partitions[m.topics[topic].places[partition]];
    state.keep_ms = keep_ms;
    state.expiry = expiry;
}

void Queue::wake_watches(uint32_t topic, uint32_t partition) const {
    const std::lock_guard lock(impl_->mutex);
    if (const PartitionState* const found = impl_->find(topic, partition))
        for (const PartitionState::Watcher& one : found->watches)
            one.watch->wake();
}

void Watch::add(Queue& queue, uint32_t topic, uint32_t partition, const std::atomic<bool>* ignores_commits) {
    Queue::Impl& m = *queue.impl_;
    const std::lock_guard lock(m.mutex);
    if (m.find(topic, partition) == nullptr) return;
    places_.emplace_back(&queue, m.topics[topic].places[partition]);
    m.partitions[places_.back().second].watches.push_back({this, ignores_commits});
}

Watch::~Watch() {
    for (const auto& [queue, place] : places_) {
        const std::lock_guard lock(queue->impl_->mutex);
        std::erase_if(queue->impl_->partitions[place].watches, [this](const auto& one) { return one.watch == this; });
    }
}

bool Watch::wait(int64_t timeout_ms) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::milliseconds(timeout_ms), [&] { return woken_; });
    return std::exchange(woken_, false);
}

void Watch::wake() {
    if (on_wake_) return on_wake_();
    const std::lock_guard lock(mutex_);
    if (!std::exchange(woken_, true)) changed_.notify_one();
}

void Queue::release_below(uint32_t topic, uint32_t partition, uint64_t offset) {
    Impl& m = *impl_;
    const std::lock_guard lock(m.mutex);
    if (m.find(topic, partition) == nullptr) return;
    uint64_t& released = m.partitions[m.topics[topic].places[partition]].released_below;
    released = std::max(released, offset);
}

}  // namespace belfry::queue
