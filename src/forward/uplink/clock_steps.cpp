#include "forward/uplink/clock_steps.h"

#include "base/log.h"
#include "base/settled_clock.h"
#include "codec/log_lines_record.h"
#include "codec/otlp_spans.h"
#include "codec/span_record.h"
#include "codec/standalone_samples.h"

#include <algorithm>

namespace belfry::forward {
namespace {

constexpr int64_t STEP_MS_MIN = SettledClock::GAP_MS;
constexpr int64_t YEAR_2001_MS = 1'000'000'000'000;  // a clock that shows less was never set
constexpr int64_t WINDOW_SLACK_MS = 600'000;         // the boot messages precede the agent's start
constexpr int64_t MILLISECOND_NS = 1'000'000;

/// Timestamps outside the period that the wrong clock showed come from another clock, and stay.
struct TimeShift {
    std::vector<const ClockCorrection*> corrections;

    void apply(int64_t& time, int64_t units_per_ms) const {
        for (const ClockCorrection* c : corrections) {
            const int64_t from_ms = c->from_ms < YEAR_2001_MS ? 0 : c->from_ms - WINDOW_SLACK_MS;
            const int64_t time_ms = time / units_per_ms;
            if (time_ms >= from_ms && time_ms <= c->to_ms + WINDOW_SLACK_MS) time += c->shift_ms * units_per_ms;
        }
    }
};

std::shared_ptr<const void> shifted_samples(std::string_view payload, const TimeShift& shift) {
    auto batch = std::make_shared<model::MetricBatch>();
    if (!codec::decode_any_metric_record(payload, *batch).ok()) return nullptr;
    for (int64_t& time_ms : batch->times_ms)
        shift.apply(time_ms, 1);
    for (model::SeriesExemplar& one : batch->exemplars)
        shift.apply(one.exemplar.time_ms, 1);
    return batch;
}

std::shared_ptr<const void> shifted_spans(std::string_view payload, const TimeShift& shift) {
    auto spans = std::make_shared<codec::DecodedSpans>();
    if (!codec::decode_span_record(payload, *spans).ok() || spans->batch.spans.empty()) return nullptr;
    for (model::Span& span : spans->batch.spans) {
        shift.apply(span.start_ns, MILLISECOND_NS);
        shift.apply(span.end_ns, MILLISECOND_NS);
    }
    for (model::SpanEvent& event : spans->batch.events)
        shift.apply(event.time_ns, MILLISECOND_NS);
    std::string message;
    codec::encode_otlp_spans(spans->batch, message);
    spans->message = std::move(message);
    return codec::decode_otlp_spans(spans->message, spans->batch, spans->span_bytes).ok() ? spans : nullptr;
}

std::shared_ptr<const void> shifted_lines(std::string_view payload, const TimeShift& shift) {
    Result<codec::DecodedLogs> logs = codec::decode_log_record(payload);
    if (!logs.ok()) return nullptr;
    const auto lines = std::const_pointer_cast<model::LogLines>(logs->lines);  // nobody else has them yet
    for (model::LogLines::Line& line : lines->lines)
        shift.apply(line.time_ns, MILLISECOND_NS);
    return std::make_shared<codec::DecodedLogs>(*std::move(logs));
}

}  // namespace

ClockSteps::ClockSteps(const Clock& clock,
                       std::function<int64_t()> uptime_ms,
                       const Spool& spool,
                       std::vector<ClockCorrection> saved)
    : clock_(clock),
      uptime_ms_(std::move(uptime_ms)),
      spool_(spool),
      corrections_(std::move(saved)),
      booted_ms_(clock.now_ms() - uptime_ms_()) {
    run_.from = end_offsets();
    run_.from_ms = clock.now_ms();
    if (!corrections_.empty() && corrections_.back().to[0] == OPEN_END) close_interrupted_run(corrections_.back());
    must_save_ = run_.from_ms < YEAR_2001_MS || place_earlier_runs();
}

TopicOffsets ClockSteps::end_offsets() const {
    using queue::Topic;
    return {spool_.end_offset(Topic::metrics), spool_.end_offset(Topic::spans), spool_.end_offset(Topic::logs)};
}

void ClockSteps::close_interrupted_run(ClockCorrection& run) const {
    run.to = run_.from;
    run.to_ms = run.from_ms;
    for (size_t topic = 0; topic < run.to.size(); ++topic) {
        // The last records may be from after a step that the run had no time to save.
        for (uint64_t end = run.to[topic]; end > run.from[topic]; --end) {
            const auto last = spool_.read(static_cast<queue::Topic>(topic), end - 1, 1);
            if (!last.ok() || last->empty() || last->front()->time_ms >= YEAR_2001_MS) continue;
            run.to_ms = std::max(run.to_ms, last->front()->time_ms);
            break;
        }
    }
}

/// Nothing tells how long the power was off, so a run that never learned the time is assumed to end where the next begins.
bool ClockSteps::place_earlier_runs() {
    constexpr int64_t RESTART_MS = 1'000;
    int64_t next_start_ms = run_.from_ms;
    for (auto run = corrections_.rbegin(); run != corrections_.rend(); ++run) {
        if (run->shift_ms != 0) continue;
        run->shift_ms = next_start_ms - RESTART_MS - run->to_ms;
        next_start_ms = run->from_ms + run->shift_ms;
    }
    return next_start_ms != run_.from_ms;
}

bool ClockSteps::observe() {
    const int64_t now_ms = clock_.now_ms();
    const int64_t booted_ms = now_ms - uptime_ms_();
    const int64_t step_ms = booted_ms - std::exchange(booted_ms_, booted_ms);
    if (is_confirmed_ || step_ms <= STEP_MS_MIN) return std::exchange(must_save_, false);
    log_info("forward", "the clock was set; correcting the timestamps of buffered data", {{"step_s", step_ms / 1'000}});
    corrections_.push_back({run_.from, end_offsets(), run_.from_ms, now_ms - step_ms, step_ms});
    run_.from_ms += step_ms;
    hold_until_ms_.reset();
    if (run_.from_ms >= YEAR_2001_MS) (void)place_earlier_runs();
    return true;
}

void ClockSteps::compare(std::optional<int64_t> server_ms) {
    const int64_t now_ms = clock_.now_ms();
    const bool is_known = server_ms >= YEAR_2001_MS;
    if (is_known && *server_ms <= now_ms + STEP_MS_MIN)
        is_confirmed_ = true;
    else if ((is_known || now_ms < YEAR_2001_MS) && !hold_until_ms_)
        hold_until_ms_ = clock_.monotonic_ms() + HOLD_MS;
}

uint64_t ClockSteps::held_from(queue::Topic topic) const {
    if (is_confirmed_ || !hold_until_ms_) return OPEN_END;
    const auto index = static_cast<size_t>(topic);
    // The server would reject these for their age, so they wait indefinitely.
    if (run_.from_ms < YEAR_2001_MS) {
        const auto earlier = std::ranges::find(corrections_, 0, &ClockCorrection::shift_ms);
        return (earlier == corrections_.end() ? run_ : *earlier).from[index];
    }
    return clock_.monotonic_ms() < *hold_until_ms_ ? run_.from[index] : OPEN_END;
}

queue::RecordPtr ClockSteps::corrected(const queue::RecordPtr& record) const {
    TimeShift shift;
    for (const ClockCorrection& c : corrections_)
        if (record->offset >= c.from[record->topic] && record->offset < c.to[record->topic])
            shift.corrections.push_back(&c);
    if (shift.corrections.empty()) return record;
    const auto out = std::make_shared<queue::Record>(*record);
    out->payload = out->payload_storage = record->payload;
    constexpr std::array SHIFTED = {shifted_samples, shifted_spans, shifted_lines};
    out->decoded = SHIFTED[record->topic](out->payload, shift);
    return out;
}

std::vector<ClockCorrection> ClockSteps::save() const {
    std::vector<ClockCorrection> out = corrections_;
    std::erase_if(out, [this](const ClockCorrection& c) {
        for (size_t topic = 0; topic < c.to.size(); ++topic)
            if (c.to[topic] > std::max(c.from[topic], spool_.begin_offset(static_cast<queue::Topic>(topic))))
                return false;
        return true;
    });
    if (run_.from_ms < YEAR_2001_MS && !is_confirmed_) out.push_back(run_);
    return out;
}

}  // namespace belfry::forward
