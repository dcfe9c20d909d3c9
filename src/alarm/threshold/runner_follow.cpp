// How the engines of a cluster's nodes take turns.
#include "alarm/threshold/runner.h"
#include "base/log.h"

namespace belfry::alarm {
namespace {

constexpr uint64_t POLL_BYTES_MAX = 1 << 20;
constexpr int64_t LOOK_MS = 1'000;         // an upper bound only: what is told wakes the thread
constexpr int64_t SAY_COVERED_MS = 2'000;  // the others hold so many samples at least
constexpr int64_t DEFINITION_MS = 1'000;   // the catalog has its own topic, and may be behind by a moment
constexpr int64_t DEFINITION_LOOK_MS = 10;
constexpr int64_t COPY_MS = 10'000;
constexpr uint64_t COPY_BYTES_MAX = 8ULL << 30;

LogLimiter read_log;

}  // namespace

void ThresholdRunner::lead() {
    if (parts_.alone) return;
    const std::lock_guard lock(told_mutex_);
    leads_ = true;
    deciding_ = true;
    told_changed_.notify_all();
}

void ThresholdRunner::follow() {
    if (parts_.alone) return;
    std::unique_lock lock(told_mutex_);
    leads_ = false;
    told_changed_.notify_all();
    if (consumer_) consumer_->wake();
    told_changed_.wait(lock, [this] { return !deciding_ || stopping_; });
}

void ThresholdRunner::run_in_cluster() {
    while (!stopping_) {
        begin_following();
        follow_log();
        if (stopping_) break;
        take_over();
        decide();
        if (stopping_) break;
        outbox_->stop();  // what the log has not taken is decided by the next leader
        if (saver_.joinable()) saver_.join();
        outbox_.reset();
        const std::lock_guard lock(told_mutex_);
        deciding_ = false;
        told_changed_.notify_all();
    }
    save_at_end();
}

// From the saved windows, for those in memory may know more than the log has.
void ThresholdRunner::begin_following() {
    {
        const std::lock_guard lock(engine_mutex_);
        engine_ = make_engine();
    }
    held_.clear();
    if (const Status read = read_saved_windows(); !read.ok())
        log_error("alarm", "resetting alarm windows", {{"error", read.error().message}});
    live_from_ = UINT64_MAX;
    {
        const std::lock_guard lock(told_mutex_);
        told_.clear();  // the store has it
    }
    decided_by_leader_ = parts_.covered();  // before the alarms, which may be newer
    load_engine();
    clock_offset_ms_ = parts_.clock.now_ms() - parts_.clock.monotonic_ms();
    (void)engine_->take_events();
    auto consumer = make_consumer();
    if (!consumer.ok()) return;  // the queue is closing
    const std::lock_guard lock(told_mutex_);
    consumer_ = *std::move(consumer);
}

void ThresholdRunner::follow_log() {
    while (!stopping_ && !leads_) {
        hear_others();
        read_silently(decided_by_leader_);
        publish();
        save_when_due(consumer_->flush_wanted());
        std::unique_lock lock(told_mutex_);
        told_changed_.wait_for(lock, std::chrono::milliseconds(LOOK_MS),
                               [this] { return stopping_ || leads_ || deciding_ || !told_.empty(); });
        if (leads_ || !deciding_) continue;
        deciding_ = false;  // the leadership was over before it was noticed here
        told_changed_.notify_all();
    }
}

// Alarms are there before the samples that the leader's engine has made them of.
void ThresholdRunner::hear_others() {
    std::vector<model::AlarmBatch> told;
    {
        const std::lock_guard lock(told_mutex_);
        told.swap(told_);
    }
    for (const model::AlarmBatch& batch : told) {
        wait_for_definitions(batch);
        const std::lock_guard lock(engine_mutex_);
        engine_->follow(batch);
        decided_by_leader_ = std::max(decided_by_leader_, batch.covered);
    }
    if (told.empty()) wait_for_definitions({});
}

void ThresholdRunner::wait_for_definitions(const model::AlarmBatch& batch) {
    const auto known = [&](const catalog::Documents& documents) {
        return std::all_of(batch.events.begin(), batch.events.end(), [&](const model::AlarmEvent& event) {
            return event.kind != model::AlarmEvent::Kind::created ||
                   event.alarm.source != model::AlarmSource::threshold || documents.contains(event.alarm.definition_id);
        });
    };
    auto definitions = parts_.definitions();
    const int64_t until_ms = parts_.clock.monotonic_ms() + DEFINITION_MS;
    while (!stopping_ && !known(*definitions) && parts_.clock.monotonic_ms() < until_ms) {
        std::this_thread::sleep_for(std::chrono::milliseconds(DEFINITION_LOOK_MS));
        definitions = parts_.definitions();
    }
    if (definitions == definitions_) return;
    const std::lock_guard lock(engine_mutex_);
    engine_->set_definitions(*definitions, engine_->now_ms());
    (void)engine_->take_events();  // the leader says them
    definitions_ = std::move(definitions);
}

void ThresholdRunner::read_silently(uint64_t below) {
    while (!stopping_ && position_ < below) {
        if (held_.empty()) {
            auto records = consumer_->poll(0, POLL_BYTES_MAX);
            if (!records.ok()) {
                uint64_t more = 0;
                if (read_log.allow(&more))
                    log_error("alarm", "cannot read the write-ahead log; retrying",
                              {{"error", records.error().message}, {"more", more}});
                return;
            }
            held_.assign(records->begin(), records->end());
            if (held_.empty()) {
                // passed over what the log could not give back, or this node does not have all samples yet
                if (consumer_->position() <= position_) break;
                position_ = consumer_->position();
            }
        }
        while (!held_.empty() && held_.front()->offset < below) {
            const queue::RecordPtr record = std::move(held_.front());
            held_.pop_front();
            if (record->offset < position_) continue;
            take(*record);
            position_ = record->next_offset();
            const std::lock_guard lock(engine_mutex_);
            (void)engine_->take_events();
        }
        if (!held_.empty()) break;
    }
    decided_to_ = position_;
    consumer_->applied_up_to(position_);
}

// The log has all that the leaders before have decided, and so has the store.
void ThresholdRunner::take_over() {
    hear_others();
    decided_by_leader_ = std::max(decided_by_leader_, parts_.covered());
    read_silently(decided_by_leader_);
    live_from_ = std::max(position_, decided_by_leader_);
    outbox_ = std::make_unique<EventOutbox>(parts_.log, parts_.config, live_from_);
    outbox_->start();
    {
        const std::lock_guard lock(engine_mutex_);
        engine_->take_over(parts_.alarms());
    }
    log_info("alarm", "this node now evaluates threshold alarms", {{"offset", position_}});
    const std::vector<queue::RecordPtr> held(held_.begin(), held_.end());
    held_.clear();
    take(held);
    push_events();
}

Status ThresholdRunner::copy_windows(const std::string& path) {
    const uint64_t end = parts_.queue.end_offset(static_cast<uint32_t>(queue::Topic::metrics));
    copy_from_ = std::max<uint64_t>(copy_from_, end);
    wake();
    {
        std::unique_lock lock(told_mutex_);
        told_changed_.wait_for(lock, std::chrono::milliseconds(COPY_MS), [&] { return stopping_ || saved_to_ >= end; });
        if (saved_to_ < end) return make_error(Code::timeout, "timed out waiting for the alarm window checkpoint");
    }
    const std::string bytes = TRY(read_file(parts_.files, parts_.path, COPY_BYTES_MAX));
    return write_file_atomically(parts_.files, path, bytes);
}

void ThresholdRunner::say_covered() {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    if (now_ms - covered_said_ms_ < SAY_COVERED_MS || position_ <= decided_by_leader_) return;
    covered_said_ms_ = now_ms;
    decided_by_leader_ = position_;
    outbox_->cover(position_);
}

}  // namespace belfry::alarm
