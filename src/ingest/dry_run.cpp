#include "ingest/dry_run.h"

#include "base/number.h"
#include "ingest/metric/label_check.h"

namespace belfry::ingest {

bool is_dry_run(const http::Request& request) {
    const std::string dry = request.query.get("dry").value_or("0");
    return dry != "0" && dry != "false";
}

http::Response DryRun::run(const http::Request& request,
                           const MetricConfig& limits,
                           int64_t now_ms,
                           TimestampUnit unit,
                           const std::function<bool(WireBatch&)>& fill,
                           const std::function<const BadLines&()>& bad,
                           const std::function<void(JsonWriter&)>& tell) {
    auto trial = std::make_shared<DryRun>(limits, now_ms);
    if (std::any* memory = request.block.memory) {
        if (memory->has_value())
            trial = std::any_cast<std::shared_ptr<DryRun>>(*memory);
        else
            *memory = trial;
    }
    const TextWritten written = write_text([&trial](const WireBatch& batch) { return trial->look(batch); },
                                           request.identity.tenant, unit, fill);
    const WriteOutcome& outcome = written.outcome;
    trial->samples_ += outcome.accepted_samples;
    trial->samples_refused_ += outcome.rejected_samples;
    trial->lines_refused_ += bad().count;
    if (trial->first_refusal_.empty())
        trial->first_refusal_ = bad().count > 0 ? bad().first_message : outcome.first_message;
    return request.block.last ? trial->answer(tell) : http::empty_response(204);
}

Result<WriteOutcome> DryRun::look(const WireBatch& batch) {
    WriteOutcome out;
    std::vector<model::Label> labels;
    std::string canonical;
    size_t sample = 0;
    const auto refuse = [&](Refusal reason, std::string message) {
        out.rejected_samples++;
        out.rejected[static_cast<size_t>(reason)]++;
        if (out.first_reason) return;
        out.first_reason = reason;
        out.first_message = std::move(message);
    };
    for (const WireBatch::Series& series : batch.series) {
        labels.clear();
        std::vector<std::string> arena;
        arena.reserve(2 * limits_.labels_per_series_max);  // views into it must stay
        const Status decoded = batch.decoder->decode(series.wire, labels, arena);
        std::optional<LabelRefusal> wrong;
        if (!decoded.ok())
            wrong = LabelRefusal{Refusal::invalid_labels, decoded.error().message};
        else
            wrong = canonical_labels(labels, model::DEFAULT_TENANT, limits_, canonical);
        const std::string name = wrong ? "" : model::Labels::from(labels).to_string();
        for (; sample < series.samples_end; sample++) {
            const model::Sample& s = batch.samples[sample];
            if (wrong) {
                refuse(wrong->reason, wrong->message);
            } else if (s.time_ms < now_ms_ - current_retention_ms(limits_)) {
                refuse(Refusal::too_old,
                       fmt::format("{} at {} is older than the retention period of {} (server.retention)", name,
                                   show_sample_time(s.time_ms), format_duration_ms(current_retention_ms(limits_))));
            } else if (s.time_ms > now_ms_ + limits_.future_ms_max) {
                refuse(Refusal::too_far_ahead,
                       fmt::format("{} at {} is more than {} in the future (metric.future_max)", name,
                                   show_sample_time(s.time_ms), format_duration_ms(limits_.future_ms_max)));
            } else {
                out.accepted_samples++;
                first_ms_ = std::min(first_ms_, s.time_ms);
                last_ms_ = std::max(last_ms_, s.time_ms);
                if (shown_.size() < SAMPLES_SHOWN) shown_.push_back({name, s.time_ms, s.value});
                series_.insert(name);
            }
        }
    }
    return out;
}

http::Response DryRun::answer(const std::function<void(JsonWriter&)>& tell) const {
    JsonWriter json;
    json.begin_object().field("status", "success").key("data").begin_object();
    json.field("samples", samples_).field("series", series_.size());
    if (samples_ > 0) json.field("first_ms", first_ms_).field("last_ms", last_ms_);
    json.field("lines_refused", lines_refused_).field("samples_refused", samples_refused_);
    if (!first_refusal_.empty()) json.field("first_refusal", first_refusal_);
    if (tell) tell(json);
    json.key("shown").begin_array();
    for (const Shown& s : shown_)
        json.begin_object()
            .field("series", s.series)
            .field("time_ms", s.time_ms)
            .field("value", format_double(s.value))
            .end_object();
    json.end_array().end_object().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::ingest
