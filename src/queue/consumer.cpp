#include "queue/impl.h"
#include "queue/stats.h"

namespace belfry::queue {

Result<std::unique_ptr<Consumer>> Queue::add_consumer(ConsumerOptions options) {
    Impl& m = *impl_;
    auto state = std::make_shared<ConsumerState>();
    TRY(sync());  // its first position may be the end of the topic
    bool ahead = false;
    {
        const std::lock_guard lock(m.mutex);
        const PartitionState* partition = m.find(options.topic, options.partition);
        if (partition == nullptr)
            return make_error(Code::not_found, "topic {} has no partition {}", options.topic, options.partition);
        state->place = m.topics[options.topic].places[options.partition];
        if (!options.group.empty()) {
            const auto saved = m.groups.find({options.group, m.topics[options.topic].name, options.partition});
            options.position = std::min(saved.value_or(options.position), partition->end);
        }
        // Offsets that several nodes agree on are not skipped: what the store has already is committed again soon.
        ahead = options.position > partition->end && m.shared == nullptr;
    }
    if (ahead) {
        Status skipped = make_error(Code::unavailable, "the queue is closing");
        m.on_writer([&] { skipped = m.skip_to(state->place, options.position); });
        TRY(Status(skipped));
    }
    {
        const std::lock_guard lock(m.mutex);
        PartitionState& partition = m.partitions[state->place];
        state->position = options.position;
        state->applied = state->position;
        state->stored = state->position;
        state->live_from = partition.end;
        state->applied_live_bytes = partition.live_bytes;
        state->options = std::move(options);
        partition.consumers.push_back(state);
    }
    return std::unique_ptr<Consumer>(new Consumer(*this, std::move(state)));
}

Consumer::Consumer(Queue& queue, std::shared_ptr<ConsumerState> state) : queue_(queue), state_(std::move(state)) {}

Consumer::~Consumer() {
    Queue::Impl& m = *queue_.impl_;
    const std::lock_guard lock(m.mutex);
    std::erase(m.partitions[state_->place].consumers, state_);
    // What its store needs is not known any more: retention stops until `start_retention` is called again.
    if (state_->options.policy == ConsumerPolicy::must) m.retention_on = false;
}

Result<std::vector<RecordPtr>> Consumer::poll(int64_t timeout_ms, uint64_t limit_bytes) {
    Queue::Impl& m = *queue_.impl_;
    ConsumerState& s = *state_;
    std::vector<RecordPtr> out;
    std::unique_lock lock(m.mutex);
    PartitionState& partition = m.partitions[s.place];
    const bool was_flush_wanted = s.flush_wanted;
    const auto ready = [&] {
        return s.woken || m.closing || s.position < partition.end || (s.flush_wanted && !was_flush_wanted);
    };
    if (timeout_ms > 0 && !ready()) s.arrived.wait_for(lock, std::chrono::milliseconds(timeout_ms), ready);
    s.woken = false;
    if (s.position >= partition.end) return out;
    const bool from_ring = m.ring.read(s.place, s.position, limit_bytes, out);
    if (!from_ring) {
        if (s.options.policy == ConsumerPolicy::may_skip &&
            partition.live_bytes - s.applied_live_bytes > m.config.ring_bytes) {
            skipped_records.add(partition.end - s.position);
            s.skipped += partition.end - s.position;
            s.position = s.applied = partition.end;
            s.applied_live_bytes = partition.live_bytes;
            s.given.clear();
            return out;
        }
        const std::shared_ptr<const journal::Log> log = m.log;
        if (!log) return out;  // closed
        const uint64_t from = s.position;
        const uint64_t end = partition.end;
        const journal::PartitionId id = partition.id;
        lock.unlock();
        const auto slice = TRY(log->read({.partition = id, .offset = from, .limit_bytes = limit_bytes}));
        out = records_of(slice, s.options.topic, s.options.partition);
        lock.lock();
        uint64_t skipped = slice.skipped_records;
        if (out.empty()) {  // nothing left to read there: retired, or quarantined
            const uint64_t to = slice.next_offset > from ? slice.next_offset : end;
            if (slice.next_offset <= from) skipped += to - from;
            s.position = std::max(s.position, to);
            if (s.given.empty()) s.applied = std::max(s.applied, s.position);
        }
        if (skipped > 0) {
            skipped_records.add(skipped);
            s.skipped += skipped;
        }
    }
    if (!s.options.reads_unsynced && partition.lazy_index > m.synced_index) {
        lock.unlock();
        TRY(queue_.sync());
        lock.lock();
    }
    for (const RecordPtr& record : out) {
        const bool live = record->offset >= s.live_from;
        s.given.push_back(
            {record->next_offset(), {record->time_ms, record->arrived_ms}, live ? record->payload.size() : 0});
        s.position = record->next_offset();
    }
    (from_ring ? read_from_ring : read_from_log).add(out.size());
    (from_ring ? m.ring_reads : m.log_reads) += out.size();
    // Built-in topics have no readers but their consumers: what all have is not kept.
    if (m.is_own(partition)) {
        uint64_t lowest = UINT64_MAX;
        for (const auto& consumer : partition.consumers)
            lowest = std::min(lowest, consumer->position);
        m.ring.drop_below(s.place, lowest);
    }
    return out;
}

void Consumer::applied_up_to(uint64_t offset) {
    Queue::Impl& m = *queue_.impl_;
    ConsumerState& s = *state_;
    const std::lock_guard lock(m.mutex);
    s.applied = std::max(s.applied, offset);
    if (s.given.empty()) s.position = std::max(s.position, offset);  // it keeps a place for others, and reads nothing
    while (!s.given.empty() && s.given.front().next_offset <= offset) {
        s.applied_live_bytes += s.given.front().bytes;
        s.given.pop_front();
    }
    const PartitionState& partition = m.partitions[s.place];
    if (s.given.empty() && s.applied >= partition.end) s.applied_live_bytes = partition.live_bytes;
}

void Consumer::stored_up_to(uint64_t offset) {
    Queue::Impl& m = *queue_.impl_;
    bool tidy = false;
    {
        const std::lock_guard lock(m.mutex);
        if (offset <= state_->stored) return;
        state_->stored = offset;
        // A may_lag consumer saves often: the next periodic check is soon enough.
        if (state_->options.policy != ConsumerPolicy::may_lag) {
            state_->flush_wanted = false;
            m.stored_moved = true;
            // The same applies to the compactor, which saves thousands of partitions in a row.
            const bool is_compactor =
                !m.config.own_topics && state_->options.saves_cheaply && m.keep_ms_of(m.partitions[state_->place]) > 0;
            tidy = !is_compactor;
            m.tidy_wanted = m.tidy_wanted || tidy;
        }
    }
    if (tidy) m.work.notify_one();
    const ConsumerOptions& options = state_->options;
    // A full disk may refuse it: a later call saves the position. A restart before that reads some records again.
    if (!options.group.empty())
        (void)queue_.save_position({options.group, options.topic, options.partition, offset}).ok();
}

bool Consumer::flush_wanted() const {
    const std::lock_guard lock(queue_.impl_->mutex);
    return state_->flush_wanted;
}

void Consumer::wake() {
    const std::lock_guard lock(queue_.impl_->mutex);
    state_->woken = true;
    state_->arrived.notify_all();
}

uint64_t Consumer::position() const {
    const std::lock_guard lock(queue_.impl_->mutex);
    return state_->position;
}

uint64_t Consumer::skipped() const {
    const std::lock_guard lock(queue_.impl_->mutex);
    return state_->skipped;
}

uint64_t Consumer::end() const {
    return queue_.end_offset(state_->options.topic, state_->options.partition);
}

int64_t Queue::Impl::lag_ms(const ConsumerState& consumer, const PartitionState& partition) const {
    if (consumer.applied >= partition.end) return 0;
    if (!consumer.given.empty()) return consumer.given.front().age.at(clock);
    const Record* const next = ring.record_at(consumer.place, consumer.position);
    return next == nullptr ? 0 : RecordAge{next->time_ms, next->arrived_ms}.at(clock);
}

QueueStatus Queue::snapshot() const {
    const Impl& m = *impl_;
    QueueStatus out;
    const int64_t now_ms = m.clock.monotonic_ms();
    const std::lock_guard lock(m.mutex);
    out.quarantined = m.damaged;
    out.write_error = m.write_error();
    if (m.committing_since_ms)
        out.oldest_waiting_ms = std::max<int64_t>(0, now_ms - *m.committing_since_ms);
    else if (!m.pending.empty() && !m.pending.front()->records.empty())
        out.oldest_waiting_ms = std::max<int64_t>(0, now_ms - m.pending.front()->records.front().arrived_ms);
    out.pending_records = m.pending_records;
    out.pending_bytes = m.pending_bytes;
    out.ring_bytes = m.ring.bytes();
    out.log_bytes = m.log_allocated_bytes;
    out.log_used_bytes = m.log_used_bytes;
    out.log_segments = m.log_segments;
    out.appended_records_total = m.appended_records;
    out.appended_bytes_total = m.appended_bytes;
    out.syncs_total = m.sync_count;
    std::vector<int64_t> times(
        m.sync_times_ns.begin(),
        m.sync_times_ns.begin() + static_cast<std::ptrdiff_t>(std::min<uint64_t>(m.sync_count, Impl::SYNC_TIMES)));
    if (!times.empty()) {
        std::sort(times.begin(), times.end());
        out.sync_p50_ms = static_cast<double>(times[times.size() / 2]) / 1e6;
        out.sync_p99_ms = static_cast<double>(times[times.size() * 99 / 100]) / 1e6;
    }
    out.read_from_ring_total = m.ring_reads;
    out.read_from_log_total = m.log_reads;
    out.refused_total = m.refused;
    out.disk_guard = m.disk_guard;
    constexpr uint64_t RECORD_BYTES = 16 << 10;  // more than a usual batch of host metrics or alarm transitions
    out.reserve_left_bytes = m.reserve.left_bytes;
    out.rejects_monitoring = m.disk_guard == DiskGuard::full && !m.fits_reserve(RECORD_BYTES, Admission::monitoring);
    out.rejects_metadata = m.disk_guard == DiskGuard::full && !m.fits_reserve(RECORD_BYTES, Admission::metadata);
    out.disk = m.disk;
    for (const TopicState& topic : m.topics) {
        for (const uint32_t place : topic.places) {
            const PartitionState& partition = m.partitions[place];
            out.topics.push_back({topic.name, partition.number, partition.begin, partition.end, partition.live_bytes});
            for (const auto& c : partition.consumers)
                out.consumers.push_back({.name = c->options.name,
                                         .topic = topic.name,
                                         .partition = partition.number,
                                         .policy = c->options.policy,
                                         .position = c->applied,
                                         .stored = c->stored,
                                         .end = partition.end,
                                         .lag_records = partition.end - std::min(partition.end, c->applied),
                                         .lag_bytes = partition.live_bytes - c->applied_live_bytes,
                                         .lag_ms = m.lag_ms(*c, partition),
                                         .skipped = c->skipped});
        }
    }
    return out;
}

}  // namespace belfry::queue
