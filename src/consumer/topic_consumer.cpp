#include "consumer/topic_consumer.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/periodic.h"
#include "consumer/shared_decoder.h"
#include "consumer/stats.h"

namespace belfry::consumer {
namespace {

constexpr int64_t PROGRESS_CHECK_MS = 1'000;
constexpr uint64_t POLL_BYTES_MAX = 4ULL << 20;        // of payload, between two looks at flush requests
constexpr uint64_t SHARED_BYTES_MAX = POLL_BYTES_MAX;  // decoded about ten times as much
constexpr int64_t WAIT_FOR_EVER_MS = 365LL * 86'400'000;
constexpr int64_t FIRST_PAUSE_MS = 20;  // a busy database is free again soon
constexpr int64_t PAUSE_MS_MAX = 30'000;
constexpr int64_t PASSING_MS = 5'000;  // what may pass by itself is no error until then
// Of the log, for a stage that may lag.
constexpr uint64_t KEEP_BYTES = 1ULL << 30;
constexpr int64_t KEEP_MS = 86'400'000;

int64_t now_ms() {
    return system_clock().monotonic_ms();
}

}  // namespace

struct TopicConsumer::Impl {
    struct Slot {
        Stage& stage;
        std::unique_ptr<queue::Consumer> consumer;
        std::thread thread;
        uint64_t next = 0;                    // this and what follows but the last four: the slot's thread only
        std::vector<queue::RecordPtr> batch;  // polled, not applied as a whole
        Backoff retry{FIRST_PAUSE_MS, PAUSE_MS_MAX};
        Backoff flush_retry{FIRST_PAUSE_MS, PAUSE_MS_MAX};
        StageStatus status;  // these four: under the mutex
        int64_t retrying_since_ms = 0;
        uint64_t flushes_done = 0;
        Status flush_result;
    };

    Impl(queue::Queue& q, uint32_t t, Decoder d) : queue(q), topic(t), decode(d) {}

    queue::Queue& queue;  // outlives this
    const uint32_t topic;
    const Decoder decode;
    std::vector<std::unique_ptr<Slot>> slots;
    std::unique_ptr<SharedDecoder> decoder;  // from the start on
    std::optional<Periodic> progress_check;

    mutable std::mutex mutex;  // guards what a slot says and what follows
    std::condition_variable changed;
    bool stopping = false;
    uint64_t flushes_wanted = 0;

    // Every error is retried: the log keeps the records until the stage has applied them.
    void try_later(Slot& slot, const Error& error) {
        const int64_t pause_ms = slot.retry.failed(now_ms(), error.message);
        stage_errors.add();
        const bool passes = may_pass(error.code) && now_ms() - slot.retry.since_ms() < PASSING_MS;
        (passes ? log_debug : log_error)("consumer", "stage failed; retrying",
                                         {{"stage", slot.stage.name()},
                                          {"offset", slot.next},
                                          {"attempts", slot.retry.attempts()},
                                          {"pause_ms", pause_ms},
                                          {"error", error.message}});
        const std::lock_guard lock(mutex);
        slot.status.state = StageState::retrying;
        slot.status.error = error.message;
        slot.retrying_since_ms = slot.retry.since_ms();
        changed.notify_all();
    }

    void goes_on(Slot& slot) {
        if (!slot.retry.failing()) return;
        log_info("consumer", "stage recovered",
                 {{"stage", slot.stage.name()}, {"attempts", slot.retry.attempts()}, {"error", slot.retry.error()}});
        slot.retry.succeeded();
        const std::lock_guard lock(mutex);
        slot.status.state = StageState::running;
        slot.status.error.clear();
    }

    /// `slot.next` moves when all of them are applied, or all before one that cannot be read yet.
    Status apply(Slot& slot) {
        uint64_t next = slot.next;
        Status readable;
        std::vector<std::shared_ptr<const void>> in_use;  // stages may view them until the end of the batch
        in_use.reserve(slot.batch.size());
        for (const queue::RecordPtr& record : slot.batch) {
            if (record->offset < next) continue;
            if (!slot.stage.keeps_decoded()) in_use.clear();
            Result<std::shared_ptr<const void>> value = decoder->decode(*record);
            if (value.ok()) {
                in_use.push_back(*std::move(value));
                TRY(slot.stage.apply(*record, in_use.back().get()).context("record {}", record->offset));
            } else if (may_pass(value.error().code)) {
                readable = Error(value.error()).context("record {}", record->offset);
                break;
            } else {
                // The log's checksum held, so these are the producer's bytes: one bad record must not hold up the rest.
                undecodable_records.add();
                log_error("consumer", "skipping a record that cannot be decoded",
                          {{"stage", slot.stage.name()}, {"offset", record->offset}, {"error", value.error().message}});
            }
            next = record->next_offset();
        }
        if (readable.ok() || next > slot.next) TRY(slot.stage.end_of_batch());
        slot.next = next;
        return readable;
    }

    void report(Slot& slot) {
        slot.consumer->applied_up_to(slot.next);
        const uint64_t stored = slot.stage.stored_offset();
        slot.consumer->stored_up_to(stored);
        uint64_t needed_from = UINT64_MAX;
        {
            const std::lock_guard lock(mutex);
            slot.status.applied = slot.next;
            slot.status.stored = stored;
            for (const auto& other : slots)
                needed_from = std::min(needed_from, other->status.applied);
            changed.notify_all();
        }
        decoder->drop_below(needed_from);
    }

    void serve(Slot& slot) {
        if (slot.batch.empty()) {
            // A stage that comes back says so at once.
            Result<std::vector<queue::RecordPtr>> records =
                slot.consumer->poll(slot.retry.failing() ? 0 : WAIT_FOR_EVER_MS, POLL_BYTES_MAX);
            if (!records.ok()) return try_later(slot, records.error());
            slot.batch = *std::move(records);
        }
        if (slot.batch.empty()) {
            slot.next = std::max(slot.next, slot.consumer->position());  // passed over what the log could not give back
        } else {
            if (const Status done = apply(slot); !done.ok()) {
                report(slot);
                return try_later(slot, done.error());
            }
            slot.batch.clear();
        }
        goes_on(slot);
        if (slot.consumer->flush_wanted() && slot.flush_retry.due(now_ms())) {
            if (const Status done = slot.stage.flush(); done.ok()) {
                slot.flush_retry.succeeded();
            } else {
                const int64_t pause_ms = slot.flush_retry.failed(now_ms(), done.error().message);
                log_warn("consumer", "store flush failed; retrying",
                         {{"stage", slot.stage.name()}, {"pause_ms", pause_ms}, {"error", done.error().message}});
            }
        }
        report(slot);
    }

    void run(Slot& slot) {
        for (;;) {
            uint64_t flush_target = 0;
            {
                std::unique_lock lock(mutex);
                const auto called = [&] { return stopping || flushes_wanted > slot.flushes_done; };
                if (slot.retry.failing())
                    changed.wait_for(lock, std::chrono::milliseconds(slot.retry.next_ms() - now_ms()), called);
                if (stopping) return;
                if (called()) flush_target = flushes_wanted;
            }
            if (flush_target > 0) {
                Status done = slot.stage.flush();
                report(slot);
                const std::lock_guard lock(mutex);
                slot.flush_result = std::move(done);
                slot.flushes_done = flush_target;
                changed.notify_all();
            }
            if (!slot.retry.failing() || slot.retry.due(now_ms())) serve(slot);
        }
    }

    /// Waits until `condition` holds for each of the slots that `only` means.
    template <typename Condition>
    bool wait(int64_t timeout_ms, const Stage* only, const Condition& condition) {
        std::unique_lock lock(mutex);
        const auto all = [&] {
            return std::all_of(slots.begin(), slots.end(), [&](const auto& slot) {
                return (only != nullptr && &slot->stage != only) || condition(*slot);
            });
        };
        changed.wait_for(lock, std::chrono::milliseconds(std::min(timeout_ms, WAIT_FOR_EVER_MS)),
                         [&] { return stopping || all(); });
        return all();
    }

    /// Stores also flush on other threads, and a failed flush is retried even if no record arrives.
    void wake_for_progress() {
        for (const auto& slot : slots) {
            const uint64_t stored = slot->stage.stored_offset();
            std::unique_lock lock(mutex);
            const bool has_moved = stored != slot->status.stored;
            lock.unlock();
            if (has_moved || slot->consumer->flush_wanted()) slot->consumer->wake();
        }
    }

    void wake() {
        for (const auto& slot : slots) {
            if (slot->consumer) slot->consumer->wake();
        }
    }
};

TopicConsumer::TopicConsumer(queue::Queue& queue, uint32_t topic, Decoder decoder)
    : impl_(std::make_unique<Impl>(queue, topic, decoder)) {}

TopicConsumer::~TopicConsumer() {
    stop();
}

uint32_t TopicConsumer::topic() const {
    return impl_->topic;
}

void TopicConsumer::add_stage(Stage& stage) {
    INVARIANT(!impl_->decoder, "stages are added before the start");
    impl_->slots.push_back(std::make_unique<Impl::Slot>(Impl::Slot{.stage = stage}));
}

Status TopicConsumer::start() {
    Impl& m = *impl_;
    for (const auto& slot : m.slots) {
        slot->next = slot->stage.stored_offset();
        slot->status.name = std::string(slot->stage.name());
        slot->status.applied = slot->status.stored = slot->next;
        slot->consumer = TRY(m.queue.add_consumer({.name = slot->status.name,
                                                   .topic = m.topic,
                                                   .policy = slot->stage.policy(),
                                                   .position = slot->next,
                                                   .keep_bytes = KEEP_BYTES,
                                                   .keep_ms = KEEP_MS,
                                                   .saves_cheaply = slot->stage.saves_cheaply(),
                                                   .reads_unsynced = slot->stage.reads_unsynced()}));
    }
    m.decoder = std::make_unique<SharedDecoder>(m.decode, m.slots.size() > 1 ? SHARED_BYTES_MAX : 0);
    for (const auto& slot : m.slots)
        slot->thread = std::thread([&m, s = slot.get()] { m.run(*s); });
    m.progress_check.emplace("consumer-check", PROGRESS_CHECK_MS, [&m] { m.wake_for_progress(); });
    return {};
}

bool TopicConsumer::wait_applied(uint64_t offset, int64_t timeout_ms, const Stage* only) {
    return impl_->wait(timeout_ms, only, [&](const Impl::Slot& slot) { return slot.status.applied >= offset; });
}

bool TopicConsumer::catch_up(int64_t timeout_ms, const Stage* only) {
    return wait_applied(impl_->queue.end_offset(impl_->topic), timeout_ms, only);
}

void TopicConsumer::settle(int64_t timeout_ms, const Stage* only) {
    settle_at(impl_->queue.end_offset(impl_->topic), timeout_ms, only);
}

void TopicConsumer::settle_at(uint64_t offset, int64_t timeout_ms, const Stage* only) {
    (void)impl_->wait(timeout_ms, only, [&](const Impl::Slot& slot) {
        return slot.status.state == StageState::retrying || slot.status.applied >= offset;
    });
}

Status TopicConsumer::flush() {
    Impl& m = *impl_;
    std::unique_lock lock(m.mutex);
    const uint64_t target = ++m.flushes_wanted;
    m.changed.notify_all();
    lock.unlock();
    m.wake();
    lock.lock();
    const auto done = [&] {
        return std::all_of(m.slots.begin(), m.slots.end(),
                           [&](const auto& slot) { return slot->flushes_done >= target; });
    };
    m.changed.wait(lock, [&] { return m.stopping || done(); });
    if (!done()) return make_error(Code::unavailable, "the consumer was stopped");
    for (const auto& slot : m.slots)
        if (!slot->flush_result.ok()) return slot->flush_result;
    return {};
}

void TopicConsumer::stop() {
    {
        const std::lock_guard lock(impl_->mutex);
        impl_->stopping = true;
        impl_->changed.notify_all();
    }
    impl_->wake();
    impl_->progress_check.reset();
    for (const auto& slot : impl_->slots)
        if (slot->thread.joinable()) slot->thread.join();
}

std::vector<StageStatus> TopicConsumer::status() const {
    const std::lock_guard lock(impl_->mutex);
    std::vector<StageStatus> out;
    out.reserve(impl_->slots.size());
    for (const auto& slot : impl_->slots) {
        out.push_back(slot->status);
        if (slot->status.state == StageState::retrying) out.back().retrying_ms = now_ms() - slot->retrying_since_ms;
    }
    return out;
}

}  // namespace belfry::consumer
