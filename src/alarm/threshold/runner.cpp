#include "alarm/threshold/runner.h"

#include "alarm/threshold/stats.h"
#include "base/checksummed_file.h"
#include "base/corruption.h"
#include "base/log.h"
#include "codec/metric_record.h"

#include <pthread.h>

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr uint32_t TOPIC = static_cast<uint32_t>(queue::Topic::metrics);
constexpr uint64_t FILE_BYTES_MAX = 8ULL << 30;
constexpr uint64_t POLL_BYTES_MAX = 1 << 20;  // of payload between two looks at what others did
constexpr int64_t TICK_MS = 1'000;
constexpr int64_t UNUSED_TICK_MS = 30'000;  // without definitions; records and flush requests still wake the thread
constexpr int64_t KEEP_MS = 86'400'000;     // windows are saved far more often
constexpr int64_t BROKEN_MS = 1'000;        // between two tries to read a log that cannot be read
constexpr int64_t JUMP_MS = 60'000;         // a clock that was set by less is made up for by the windows

LogLimiter read_log;
LogLimiter save_log;

}  // namespace

ThresholdRunner::ThresholdRunner(Parts parts) : parts_(std::move(parts)), engine_(make_engine()) {}

std::unique_ptr<ThresholdEngine> ThresholdRunner::make_engine() const {
    return std::make_unique<ThresholdEngine>(ThresholdEngine::Parts{.config = parts_.config,
                                                                    .make_id = catalog::random_uuid,
                                                                    .is_incomplete = parts_.is_incomplete,
                                                                    .has_shards = parts_.has_shards,
                                                                    .is_merge_behind = parts_.is_merge_behind});
}

ThresholdRunner::~ThresholdRunner() {
    stop();
}

Result<std::unique_ptr<ThresholdRunner>> ThresholdRunner::open(Parts parts) {
    std::unique_ptr<ThresholdRunner> out(new ThresholdRunner(std::move(parts)));
    TRY(out->parts_.files.make_dirs(parent_dir(out->parts_.path)));
    TRY(out->read_saved_windows());
    out->decided_to_ = out->position_;
    out->consumer_ = TRY(out->make_consumer());
    return out;
}

// In a cluster the place changes, and one that must be kept would end retention with it.
Result<std::unique_ptr<queue::Consumer>> ThresholdRunner::make_consumer() const {
    return parts_.queue.add_consumer(
        {.name = "threshold",
         .topic = TOPIC,
         .policy = parts_.alone ? queue::ConsumerPolicy::must : queue::ConsumerPolicy::may_lag,
         .position = position_,
         .keep_bytes = UINT64_MAX,
         .keep_ms = KEEP_MS,
         .saves_cheaply = true,
         .reads_unsynced = true});
}

// `saved_` and where to go on.
Status ThresholdRunner::read_saved_windows() {
    const uint64_t end = parts_.queue.end_offset(TOPIC);
    if (parts_.files.exists(parts_.path)) {
        auto bytes = read_file(parts_.files, parts_.path, FILE_BYTES_MAX);
        const Result<uint64_t> offset = bytes.ok() ? saved_offset(*bytes) : Result<uint64_t>(bytes.error());
        if (offset.ok()) {
            saved_ = std::move(*bytes);
            // The log of a cluster's node may be behind for a moment, and goes on at the same offsets.
            position_ = parts_.alone ? std::min(*offset, end) : *offset;
        } else {
            // All that the log still holds fills the windows again.
            if (bytes.ok() && !check_trailing_crc(*bytes).ok()) report_corruption(parts_.path, "checksum mismatch");
            threshold_snapshot_errors.add();
            log_error("alarm", "cannot read the alarm window checkpoint; rebuilding from the write-ahead log",
                      {{"file", parts_.path}, {"error", offset.error().message}});
            position_ = parts_.queue.begin_offset(TOPIC);
        }
    } else {
        position_ = end;  // alarms begin with what comes now
        TRY(write_file_atomically(parts_.files, parts_.path, engine_->save(end)).context("write {}", parts_.path));
    }
    saved_position_ = position_;
    return {};
}

void ThresholdRunner::start() {
    thread_ = std::thread([this] {
        ::pthread_setname_np(::pthread_self(), "threshold");
        parts_.alone ? run() : run_in_cluster();
    });
}

void ThresholdRunner::stop() {
    {
        const std::lock_guard lock(told_mutex_);
        stopping_ = true;
        told_changed_.notify_all();
    }
    wake();
    if (thread_.joinable()) thread_.join();
    if (saver_.joinable()) saver_.join();
}

void ThresholdRunner::tell(const model::AlarmBatch& batch) {
    if (batch.origin == "threshold" && decides()) return;
    {
        const std::lock_guard lock(told_mutex_);
        told_.push_back(batch);
        told_changed_.notify_all();
    }
    if (decides()) wake();
}

void ThresholdRunner::wake() {
    const std::lock_guard lock(told_mutex_);
    if (consumer_) consumer_->wake();
}

std::optional<double> ThresholdRunner::current_value(std::string_view alarm_id) const {
    const std::lock_guard lock(engine_mutex_);
    return engine_->current_value(alarm_id);
}

std::optional<std::string> ThresholdRunner::sub_alarms_json(std::string_view alarm_id) const {
    const std::lock_guard lock(engine_mutex_);
    return engine_->sub_alarms_json(alarm_id);
}

// The alarms as the store has them, the windows as they were saved.
void ThresholdRunner::load_engine() {
    definitions_ = parts_.definitions();
    const std::lock_guard lock(engine_mutex_);
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t begin_ms = saved_.empty() ? now_ms : std::min(now_ms, saved_time_ms(saved_));
    engine_->set_definitions(*definitions_, begin_ms);
    for (const auto& alarm : parts_.alarms())
        if (alarm->source == model::AlarmSource::threshold) engine_->adopt(*alarm, begin_ms);
    engine_->set_silent(true);
    if (!saved_.empty()) {
        if (const auto loaded = engine_->load(saved_); !loaded.ok()) {
            threshold_snapshot_errors.add();
            log_error("alarm", "cannot read the alarm window checkpoint",
                      {{"file", parts_.path}, {"error", loaded.error().message}});
        }
        std::string().swap(saved_);
    }
    if (engine_->now_ms() > now_ms + JUMP_MS) engine_->set_back(now_ms);  // since it was saved
}

// Then the samples since: those that were decided before only fill windows.
void ThresholdRunner::recover() {
    {
        const std::lock_guard lock(told_mutex_);
        told_.clear();  // the store has it
    }
    live_from_ = parts_.covered();
    outbox_ = std::make_unique<EventOutbox>(parts_.log, parts_.config, live_from_);
    outbox_->start();
    load_engine();
    clock_offset_ms_ = parts_.clock.now_ms() - parts_.clock.monotonic_ms();
    const uint64_t end = parts_.queue.end_offset(TOPIC);
    while (!stopping_ && position_ < end) {
        const auto records = consumer_->poll(TICK_MS, POLL_BYTES_MAX);
        if (!records.ok()) break;  // the loop says so
        take(*records);
        if (records->empty()) position_ = std::max(position_, consumer_->position());
    }
    if (stopping_) return;
    {
        const std::lock_guard lock(engine_mutex_);
        engine_->set_silent(false);
        engine_->resume(parts_.clock.now_ms());
        log_debug("alarm", "the threshold engine is running",
                  {{"alarms", engine_->alarm_count()}, {"offset", position_}, {"decided_before", live_from_}});
    }
    push_events();
    save_when_due(true);
}

void ThresholdRunner::run() {
    recover();
    decide();
    save_at_end();
}

void ThresholdRunner::decide() {
    while (!stopping_ && decides())
        step();
}

void ThresholdRunner::step() {
    look_around();
    const int64_t now_ms = parts_.clock.now_ms();
    const bool is_unused = parts_.alone && !engine_->listens() && !consumer_->flush_wanted() && !copy_waits();
    const auto records = consumer_->poll(is_unused ? UNUSED_TICK_MS : TICK_MS - now_ms % TICK_MS, POLL_BYTES_MAX);
    if (!records.ok()) {
        uint64_t more = 0;
        if (read_log.allow(&more))
            log_error("alarm", "cannot read the write-ahead log; retrying",
                      {{"error", records.error().message}, {"more", more}});
        std::this_thread::sleep_for(std::chrono::milliseconds(BROKEN_MS));
        return;
    }
    follow_clock();
    look_around();
    take(*records);
    if (records->empty()) {
        // Nothing waits: the clock may judge. While records wait their times are the clock.
        position_ = std::max(position_, consumer_->position());
        const std::lock_guard lock(engine_mutex_);
        engine_->advance(parts_.clock.now_ms());
    }
    push_events();
    publish();
    if (!parts_.alone) say_covered();
    save_when_due(consumer_->flush_wanted() || copy_waits());
}

void ThresholdRunner::save_at_end() {
    if (saver_.joinable()) saver_.join();
    save_when_due(true);
    if (outbox_) outbox_->stop();
    if (saver_.joinable()) saver_.join();
}

// Somebody has set the wall clock: alarms go on in the time that counts now.
void ThresholdRunner::follow_clock() {
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t offset_ms = now_ms - parts_.clock.monotonic_ms();
    const int64_t jump_ms = offset_ms - std::exchange(clock_offset_ms_, offset_ms);
    if (std::abs(jump_ms) < JUMP_MS) return;
    log_warn("alarm", "the system clock changed; alarm evaluation continues with the new time", {{"by_ms", jump_ms}});
    const std::lock_guard lock(engine_mutex_);
    if (jump_ms < 0)
        engine_->set_back(now_ms);
    else
        engine_->resume(now_ms);
}

void ThresholdRunner::look_around() {
    std::vector<model::AlarmBatch> told;
    {
        const std::lock_guard lock(told_mutex_);
        told.swap(told_);
    }
    auto definitions = parts_.definitions();
    if (told.empty() && definitions == definitions_) return;
    {
        const std::lock_guard lock(engine_mutex_);
        for (const model::AlarmBatch& batch : told)
            engine_->tell(batch);
        if (definitions != definitions_) engine_->set_definitions(*definitions, parts_.clock.now_ms());
    }
    definitions_ = std::move(definitions);
    push_events();
}

void ThresholdRunner::take(const std::vector<queue::RecordPtr>& records) {
    for (const queue::RecordPtr& record : records) {
        if (record->offset < position_) continue;
        take(*record);
        position_ = record->next_offset();
        push_events();
    }
    decided_to_ = position_;
    consumer_->applied_up_to(position_);
}

void ThresholdRunner::take(const queue::Record& record) {
    // what was logged while the clock was ahead is of now
    const int64_t logged_ms = std::min(record.time_ms, parts_.clock.now_ms());
    const auto* batch = static_cast<const model::MetricBatch*>(record.decoded.get());
    std::vector<model::HeadId> unknown;
    {
        const std::lock_guard lock(engine_mutex_);
        engine_->set_silent(record.offset < live_from_);
        if (!engine_->listens()) return engine_->advance(logged_ms);
    }
    if (batch == nullptr) {
        // what does not decode was counted and logged by the store's consumer
        if (!codec::decode_metric_record(record.payload, decoded_).ok()) return;
        batch = &decoded_;
    }
    {
        const std::lock_guard lock(engine_mutex_);
        unknown = engine_->unknown_in(*batch);
    }
    // This may wait for the store: whoever asks for an alarm's values must not wait with it.
    const std::vector<std::string> labels = labels_of(unknown, record.next_offset());
    const std::lock_guard lock(engine_mutex_);
    engine_->apply(*batch, logged_ms, [&](std::span<const model::HeadId> ids, const auto& visit) {
        for (size_t i = 0; i < ids.size(); ++i) {
            const auto at = std::lower_bound(unknown.begin(), unknown.end(), ids[i]);
            if (at != unknown.end() && *at == ids[i]) visit(i, labels[static_cast<size_t>(at - unknown.begin())]);
        }
    });
}

// Series that are logged by a record below `known_at`; it may have gone by here before the store took it.
std::vector<std::string> ThresholdRunner::labels_of(const std::vector<model::HeadId>& ids, uint64_t known_at) const {
    std::vector<std::string> out(ids.size());
    if (ids.empty()) return out;
    const auto read = [&] { parts_.labels_of(ids, [&](size_t i, std::string_view labels) { out[i] = labels; }); };
    read();
    if (std::none_of(out.begin(), out.end(), [](const std::string& labels) { return labels.empty(); })) return out;
    parts_.wait_applied(known_at);
    read();
    return out;
}

void ThresholdRunner::push_events() {
    std::vector<model::AlarmEvent> events;
    {
        const std::lock_guard lock(engine_mutex_);
        events = engine_->take_events();
    }
    // Events before the end of the silent part (a definition that went) cover no more than was covered.
    if (!events.empty()) outbox_->push(std::move(events), std::max(position_, live_from_));
}

void ThresholdRunner::save_when_due(bool now) {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    if (!now && (now_ms - saved_at_ms_ < parts_.config.snapshot_ms || position_ == saved_position_)) return;
    // Without definitions only the offset changes, and the queue asks for a checkpoint when that matters.
    if (!now && parts_.alone && !engine_->listens()) return;
    if (saving_) return;
    if (saver_.joinable()) saver_.join();
    saved_at_ms_ = now_ms;
    saved_position_ = position_;
    std::string bytes;
    {
        const std::lock_guard lock(engine_mutex_);
        bytes = engine_->save(position_);
    }
    saving_ = true;
    saver_ = std::thread([this, bytes = std::move(bytes), offset = position_, outbox = outbox_.get(),
                          events = outbox_ ? outbox_->pushed() : 0] {
        ::pthread_setname_np(::pthread_self(), "alarm windows");
        // Windows from after a decision must not outlive a crash that the decision did not.
        if (outbox == nullptr || outbox->wait_durable(events)) {
            Status saved = parts_.queue.sync();
            if (saved.ok()) saved = write_file_atomically(parts_.files, parts_.path, bytes);
            if (saved.ok()) {
                threshold_snapshots.add();
                consumer_->stored_up_to(offset);
                const std::lock_guard lock(told_mutex_);
                saved_to_ = offset;
                told_changed_.notify_all();
            } else {
                threshold_snapshot_errors.add();
                uint64_t more = 0;
                if (save_log.allow(&more))
                    log_warn("alarm", "could not checkpoint alarm windows; their samples remain in the write-ahead log",
                             {{"error", saved.error().message}, {"more", more}});
            }
        }
        saving_ = false;
    });
}

void ThresholdRunner::publish() {
    threshold_alarms.set(static_cast<double>(engine_->alarm_count()));
    threshold_windows.set(static_cast<double>(engine_->window_count()));
    threshold_waiting.set(static_cast<double>(engine_->waiting_count()));
}

}  // namespace belfry::alarm
