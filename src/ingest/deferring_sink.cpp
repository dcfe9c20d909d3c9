#include "ingest/deferring_sink.h"

#include "ingest/clock_behind.h"
#include "ingest/http_answer.h"

namespace belfry::ingest {
namespace {

bool is_ahead_of_server_clock(const Error& error) {
    return error.code == Code::try_again && reports_clock_behind(error.message);
}

}  // namespace

Result<WriteOutcome> DeferringSink::write(const WireBatch& batch) {
    return patience_.insist([&]() -> Result<WriteOutcome> {
        Result<WriteOutcome> out = sink_(batch);
        if (out.ok() || !is_ahead_of_server_clock(out.error())) return out;
        defer(batch, out.error());
        return WriteOutcome();
    });
}

void DeferringSink::defer(const WireBatch& batch, const Error& error) {
    Deferred copy{.batch = batch, .wire = {}, .until_ms = clock_.monotonic_ms() + DEFER_MS};
    for (const WireBatch::Series& series : batch.series)
        copy.wire.insert(copy.wire.end(), series.wire.begin(), series.wire.end());
    if (deferred_.size() >= BATCHES_MAX || bytes_ + copy.bytes() > BYTES_MAX) return reject(batch, error);
    const char* at = copy.wire.data();
    for (WireBatch::Series& series : copy.batch.series) {
        series.wire = {at, series.wire.size()};
        at += series.wire.size();
    }
    bytes_ += copy.bytes();
    deferred_.push_back(std::move(copy));
}

void DeferringSink::reject(const WireBatch& batch, const Error& error) {
    if (is_ahead_of_server_clock(error))
        stats_.refused(to_string(Refusal::too_far_ahead), batch.samples.size(),
                       "sample timestamps are too far in the future (metric.future_max)", "");
    else
        stats_.refused(refusal_reason(error), batch.samples.size(), error.message, "");
}

void DeferringSink::retry_deferred(bool is_closing) {
    if (deferred_.empty()) return;
    const int64_t now_ms = clock_.monotonic_ms();
    if (now_ms < next_retry_ms_ && !is_closing) return;
    next_retry_ms_ = now_ms + RETRY_MS;
    for (Deferred& one : std::exchange(deferred_, {})) {
        const Result<WriteOutcome> out = sink_(one.batch);
        if (!out.ok() && may_pass(out.error().code) && now_ms < one.until_ms && !is_closing) {
            deferred_.push_back(std::move(one));
            continue;
        }
        bytes_ -= one.bytes();
        if (out.ok()) {
            report_refusals(*out, stats_);
            stats_.accepted(out->accepted_samples, 0, "");
        } else {
            reject(one.batch, out.error());
        }
    }
}

}  // namespace belfry::ingest
