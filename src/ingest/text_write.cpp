#include "ingest/text_write.h"

namespace belfry::ingest {
namespace {

void join(WriteOutcome& sum, const WriteOutcome& part) {
    sum.accepted_samples += part.accepted_samples;
    sum.accepted_histograms += part.accepted_histograms;
    sum.accepted_exemplars += part.accepted_exemplars;
    sum.rejected_samples += part.rejected_samples;
    if (sum.rejected_exemplars == 0) sum.first_exemplar_message = part.first_exemplar_message;
    sum.rejected_exemplars += part.rejected_exemplars;
    sum.accepted_metadata += part.accepted_metadata;
    sum.new_series += part.new_series;
    for (size_t i = 0; i < REFUSAL_COUNT; i++)
        sum.rejected[i] += part.rejected[i];
    sum.offset = part.offset;
    if (sum.first_reason) return;
    sum.first_reason = part.first_reason;
    sum.first_message = part.first_message;
    sum.first_series = part.first_series;
}

void report_text(const TextWritten& written, const BadLines& bad, const http::Request& request, ReceiverStats& stats) {
    const WriteOutcome& outcome = written.outcome;
    if (bad.count > 0) stats.refused("malformed", bad.count, bad.first_message, bad.first_line);
    if (!written.stopped_by || outcome.accepted_samples > 0)
        stats.accepted(outcome.accepted_samples, written.stopped_by ? 0 : request.body.size(), request.remote_address);
    report_refusals(outcome, stats);
    if (written.stopped_by) stats.refused(refusal_reason(*written.stopped_by), 1, written.stopped_by->message, "");
}

}  // namespace

TextWritten write_text(const MetricSink& sink,
                       std::string_view tenant,
                       TimestampUnit unit,
                       const std::function<bool(WireBatch&)>& fill) {
    TextWritten out;
    WireBatch batch;
    while (fill(batch)) {
        if (batch.samples.empty() && batch.metadata.empty() && batch.exemplars.empty()) continue;
        batch.tenant = tenant;
        Result<WriteOutcome> written = sink(batch);
        if (!written.ok()) {
            out.stopped_by = std::move(written).error();
            return out;
        }
        if (written->first_reason == Refusal::too_old || written->first_reason == Refusal::too_far_ahead)
            if (const std::string cause = describe_wrong_unit(batch, unit); !cause.empty())
                written->first_message = fmt::format("{}: {}", cause, written->first_message);
        join(out.outcome, *written);
    }
    return out;
}

WriteAnswer judge_text(const TextWritten& written,
                       const BadLines& bad,
                       const http::Request& request,
                       ReceiverStats& stats) {
    report_text(written, bad, request, stats);
    // of a long body: what all its blocks came to
    struct Total {
        WriteOutcome outcome;
        BadLines bad;
    };
    Total total;
    std::any* const memory = request.block.memory;
    if (memory != nullptr && memory->has_value()) total = std::any_cast<Total&&>(std::move(*memory));
    join(total.outcome, written.outcome);
    if (total.bad.count == 0)
        total.bad = bad;
    else
        total.bad.count += bad.count;
    const uint64_t taken = total.outcome.accepted_samples;
    if (written.stopped_by) {
        Error error = *written.stopped_by;
        return answer_of(std::move(error).context("failed after storing {} samples", taken));
    }
    if (!request.block.last) {
        *memory = std::move(total);
        return {};
    }
    if (total.bad.count == 0) return answer_of(total.outcome);
    return {400, "bad_data",
            fmt::format("{}; {} lines rejected, {} samples stored", total.bad.first_message, total.bad.count, taken)};
}

}  // namespace belfry::ingest
