#include "trend/runner.h"

#include "base/checksummed_file.h"
#include "base/corruption.h"
#include "base/log.h"
#include "model/demo_names.h"
#include "model/span_parts.h"
#include "trend/stats.h"

#include <pthread.h>

namespace belfry::trend {
namespace {

constexpr uint32_t TOPIC = static_cast<uint32_t>(queue::Topic::spans);
constexpr uint64_t FILE_BYTES_MAX = 4ULL << 30;
constexpr uint64_t POLL_BYTES_MAX = 4 << 20;
constexpr int64_t POLL_MS = 1'000;          // longer than a record is on its way into the log
constexpr int64_t UNUSED_POLL_MS = 30'000;  // while there is nothing to write or save
constexpr int64_t BROKEN_MS = 1'000;        // between two tries to read a log that cannot be read
constexpr int64_t SAVE_MS_MIN = 10'000;  // between two copies, however much the log would like to be rid of its records
constexpr int64_t COPY_WAIT_MS = 30'000;  // for the engine to catch up with the log
constexpr int64_t STOP_WAIT_MS = 500;     // for the samples that are being written at shutdown

/// The demo makes trends of its spans itself (app/demo/shop_trends.h).
bool is_demo(const model::SpanBatch& batch) {
    if (batch.resources.empty()) return false;
    const auto attributes = batch.attributes_of(batch.resources.front().attributes);
    return std::any_of(attributes.begin(), attributes.end(), [](const model::Attribute& attribute) {
        return attribute.key == model::DEMO_ATTRIBUTE && attribute.value.text == model::DEMO_ENVIRONMENT;
    });
}

/// An import flags all spans of a request.
bool is_imported(const model::SpanBatch& batch) {
    return !batch.spans.empty() && (batch.spans.front().flags & model::SPAN_IMPORTED) != 0;
}

LogLimiter read_log;
LogLimiter save_log;

}  // namespace

TrendRunner::TrendRunner(Parts parts)
    : parts_(std::move(parts)),
      engine_(parts_.config, [this](const ingest::WireBatch& batch) { return write(batch); }) {}

TrendRunner::~TrendRunner() {
    stop();
}

Result<std::unique_ptr<TrendRunner>> TrendRunner::open(Parts parts) {
    std::unique_ptr<TrendRunner> out(new TrendRunner(std::move(parts)));
    const Parts& p = out->parts_;
    TRY(p.files.make_dirs(parent_dir(p.path)));
    const uint64_t end = p.queue.end_offset(TOPIC);
    out->saved_ = {.counted = end, .read_from = end};  // without a file trends begin with what comes now
    bool found = p.files.exists(p.path);
    if (found) {
        auto bytes = read_file(p.files, p.path, FILE_BYTES_MAX);
        const auto position = bytes.ok() ? out->engine_.load(*bytes) : Result<TrendEngine::Position>(bytes.error());
        found = position.ok();
        if (found && p.replicated) {
            out->saved_ = *position;
        } else if (found && position->counted < p.queue.begin_offset(TOPIC)) {
            // Restored with newer samples. Counters that went on from lower values would count their history again.
            out->engine_.clear();
            found = false;
        } else if (found) {
            out->saved_ = {std::min(position->counted, end), std::min(position->read_from, end)};
        } else {
            // Samples of spans that are in the log were written already, with counts that are lost: no second time.
            if (bytes.ok() && !check_trailing_crc(*bytes).ok()) report_corruption(p.path, "checksum mismatch");
            trend_save_errors.add();
            log_error("trend", "cannot read the span metrics checkpoint; counters reset to 0",
                      {{"file", p.path}, {"error", position.error().message}});
        }
    } else if (end > 0) {
        log_warn("trend", "the span metrics checkpoint is missing; counters start at 0", {{"file", p.path}});
    }
    if (!found) TRY(write_file_atomically(p.files, p.path, out->engine_.save(out->saved_)).context("write {}", p.path));
    // The log of a restored or new node may begin after `read_from`. Those records are counted, not skipped.
    out->position_ = std::max(out->saved_.read_from, std::min(p.queue.begin_offset(TOPIC), out->saved_.counted));
    out->checkpointed_ = out->saved_.counted;
    out->saved_at_ms_ = p.clock.monotonic_ms();
    out->consumer_ = TRY(p.queue.add_consumer({.name = "trends",
                                               .topic = TOPIC,
                                               .policy = queue::ConsumerPolicy::must,
                                               .position = out->position_,
                                               .saves_cheaply = true}));
    return out;
}

Status TrendRunner::copy_to(const std::string& path) {
    const uint64_t end = parts_.queue.end_offset(TOPIC);
    if (running_) {
        std::unique_lock lock(mutex_);
        copy_wanted_ = std::max(copy_wanted_.load(), end);
        lock.unlock();
        consumer_->wake();
        lock.lock();
        const bool current = checkpoint_written_.wait_for(lock, std::chrono::milliseconds(COPY_WAIT_MS),
                                                          [&] { return checkpointed_ >= end || stopping_; });
        lock.unlock();
        if (!current) log_warn("trend", "span metrics are lagging; copying an older checkpoint", {{"file", path}});
    }
    TRY(parts_.files.make_dirs(parent_dir(path)));
    return write_file_atomically(parts_.files, path, TRY(read_file(parts_.files, parts_.path, FILE_BYTES_MAX)));
}

void TrendRunner::settle(int64_t timeout_ms) {
    if (!running_) return;
    std::unique_lock lock(mutex_);
    settle_offset_ = parts_.queue.end_offset(TOPIC);
    const uint64_t wanted = ++settles_wanted_;
    lock.unlock();
    consumer_->wake();
    lock.lock();
    checkpoint_written_.wait_for(lock, std::chrono::milliseconds(timeout_ms),
                                 [&] { return settles_done_ >= wanted || stopping_; });
}

void TrendRunner::settle_when_wanted() {
    std::unique_lock lock(mutex_);
    const uint64_t wanted = settles_wanted_;
    if (wanted == settles_done_ || !caught_up_ || position_ < settle_offset_) return;
    lock.unlock();
    if (parts_.watermark_ms != nullptr && *parts_.watermark_ms > time_ms_)
        engine_.advance(time_ms_ = *parts_.watermark_ms);
    if (!abandoned_) written_ms_ = engine_.written_ms();
    save_when_due(0, true);
    lock.lock();
    settles_done_ = wanted;
    checkpoint_written_.notify_all();
}

void TrendRunner::start() {
    written_ms_ = engine_.written_ms();
    running_ = true;
    thread_ = std::thread([this] {
        ::pthread_setname_np(::pthread_self(), "trends");
        run();
    });
}

Result<ingest::WriteOutcome> TrendRunner::write(const ingest::WireBatch& batch) {
    std::unique_lock lock(mutex_);
    const bool in_time = parts_.clock.monotonic_ms() < stop_deadline_ms_;
    lock.unlock();
    if (in_time) return parts_.sink(batch);
    abandoned_ = true;
    return ingest::WriteOutcome();
}

void TrendRunner::stop() {
    {
        const std::lock_guard lock(mutex_);
        stop_deadline_ms_ = parts_.clock.monotonic_ms() + STOP_WAIT_MS;
    }
    stopping_ = true;
    if (consumer_) consumer_->wake();
    if (thread_.joinable()) thread_.join();
    const std::lock_guard lock(mutex_);
    checkpoint_written_.notify_all();
}

void TrendRunner::run() {
    while (!stopping_) {
        const int64_t asked_ms = parts_.watermark_ms != nullptr ? parts_.watermark_ms->load() : parts_.clock.now_ms();
        const int64_t asked_monotonic_ms = parts_.clock.monotonic_ms();
        const bool is_unused =
            parts_.watermark_ms == nullptr && caught_up_ && engine_.row_count() == 0 && saved_.read_from == position_;
        const auto records = consumer_->poll(is_unused ? UNUSED_POLL_MS : POLL_MS, POLL_BYTES_MAX);
        if (!records.ok()) {
            uint64_t more = 0;
            if (read_log.allow(&more))
                log_error("trend", "cannot read the write-ahead log; retrying",
                          {{"error", records.error().message}, {"more", more}});
            std::this_thread::sleep_for(std::chrono::milliseconds(BROKEN_MS));
            continue;
        }
        for (const queue::RecordPtr& record : *records)
            if (record->offset >= position_ && !abandoned_) take(*record);
        if (records->empty()) {
            position_ = std::max(position_, consumer_->position());
            check_caught_up();
            // While records come their times are the clock.
            if (caught_up_ && asked_ms != 0 && parts_.clock.monotonic_ms() - asked_monotonic_ms >= POLL_MS)
                engine_.advance(time_ms_ = asked_ms);
        }
        if (!abandoned_) written_ms_ = engine_.written_ms();
        consumer_->applied_up_to(position_);
        settle_when_wanted();
        const uint64_t wanted = copy_wanted_;
        if (saved_.counted < wanted && position_ >= wanted) save_when_due(0);
        save_when_due(consumer_->flush_wanted() ? SAVE_MS_MIN : parts_.config.save_ms);
    }
    save_when_due(0);
}

void TrendRunner::check_caught_up() {
    if (caught_up_ || position_ < saved_.counted) return;
    engine_.caught_up();
    caught_up_ = true;
}

void TrendRunner::take(const queue::Record& record) {
    const auto* spans = static_cast<const codec::DecodedSpans*>(record.decoded.get());
    if (spans == nullptr && codec::decode_span_record(record.payload, decoded_).ok()) spans = &decoded_;
    check_caught_up();
    if (spans != nullptr && (is_demo(spans->batch) || is_imported(spans->batch))) spans = nullptr;
    // what does not decode was counted and logged by the store's consumer
    if (spans != nullptr && caught_up_)
        engine_.apply(spans->tenant, spans->batch, record.time_ms, spans->span_bytes);
    else if (spans != nullptr)
        engine_.read_again(spans->tenant, spans->batch, record.time_ms);
    time_ms_ = record.time_ms;
    position_ = record.next_offset();
    marks_.add(record.time_ms, record.offset, position_);
}

void TrendRunner::save_when_due(int64_t pause_ms, bool even_if_unmoved) {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    if (abandoned_ || !caught_up_ || now_ms - saved_at_ms_ < pause_ms) return;
    const bool with_waiting_spans = parts_.watermark_ms != nullptr;
    const uint64_t waiting_from = std::max(marks_.after(time_ms_ - engine_.reach_ms()), saved_.read_from);
    const TrendEngine::Position position{.counted = position_,
                                         .read_from = with_waiting_spans ? position_ : waiting_from};
    if (position == saved_ && !even_if_unmoved) return;
    saved_at_ms_ = now_ms;
    if (Status saved = write_file_atomically(parts_.files, parts_.path, engine_.save(position, with_waiting_spans));
        saved.ok()) {
        saved_ = position;
        consumer_->stored_up_to(position.read_from);
        const std::lock_guard lock(mutex_);
        checkpointed_ = position.counted;
        checkpoint_written_.notify_all();
    } else {
        trend_save_errors.add();
        uint64_t more = 0;
        if (save_log.allow(&more))
            log_warn("trend", "could not checkpoint span metrics; their spans remain in the write-ahead log",
                     {{"error", saved.error().message}, {"more", more}});
    }
}

}  // namespace belfry::trend
