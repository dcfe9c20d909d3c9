#include "ingest/traces/writer.h"

#include "base/time_units.h"
#include "codec/otlp_spans.h"
#include "codec/span_record.h"
#include "ingest/traces/clock_behind.h"
#include "ingest/traces/span_truncation.h"
#include "ingest/traces/stats.h"
#include "model/span_parts.h"
#include "model/span_text.h"

namespace belfry::ingest {
namespace {

constexpr int64_t NS_PER_MS = 1'000'000;

uint64_t memory_bytes(const codec::DecodedSpans& spans) {
    const model::SpanBatch& b = spans.batch;
    const auto bytes = [](const auto& list) { return list.capacity() * sizeof list[0]; };
    return spans.message.capacity() + bytes(spans.span_bytes) + bytes(b.resources) + bytes(b.scopes) + bytes(b.spans) +
           bytes(b.attributes) + bytes(b.events) + bytes(b.links);
}

bool needs_truncation(std::optional<SpanRefusal> reason) {
    return reason == SpanRefusal::too_many_attributes || reason == SpanRefusal::too_large;
}

void truncate_oversized(model::SpanBatch& batch, const SpanConfig& config) {
    for (model::Span& span : batch.spans) {
        if (!needs_truncation(check_span(batch, span, config, {.oldest_ns = 0, .newest_ns = INT64_MAX}))) continue;
        truncate_span(batch, span, config);
        spans_truncated.add();
    }
}

/// Gives spans without a start time that of another span of their trace, or makes them end now. True when there were any.
bool assign_missing_times(model::SpanBatch& batch, int64_t now_ns) {
    const auto lacks_time = [](const model::Span& span) {
        return (span.flags & model::SPAN_UNTIMED) != 0 && span.start_ns == 0;
    };
    if (std::none_of(batch.spans.begin(), batch.spans.end(), lacks_time)) return false;
    std::map<model::TraceId, int64_t> starts_ns;
    for (const model::Span& span : batch.spans)
        if (span.start_ns > 0) starts_ns.try_emplace(span.trace_id, span.start_ns);
    for (model::Span& span : batch.spans) {
        if (!lacks_time(span)) continue;
        const int64_t duration_ns = model::duration_ns_of(span);
        const auto known = starts_ns.find(span.trace_id);
        span.start_ns = std::min(known != starts_ns.end() ? known->second : now_ns, now_ns - duration_ns);
        span.end_ns = span.start_ns + duration_ns;
    }
    return true;
}

/// True when a resource had no service name.
bool name_unknown_services(model::SpanBatch& batch) {
    bool changed = false;
    for (model::SpanResource& resource : batch.resources) {
        const auto old = batch.attributes_of(resource.attributes);
        const auto is_service = [](const model::Attribute& one) { return one.key == "service.name"; };
        const auto named = std::find_if(old.begin(), old.end(), is_service);
        if (named != old.end() && (named->value.kind > model::ValueKind::text || !named->value.text.empty())) continue;
        std::vector<model::Attribute> all = {
            {.key = "service.name", .value = {.kind = model::ValueKind::text, .text = model::UNKNOWN_SERVICE}}};
        std::remove_copy_if(old.begin(), old.end(), std::back_inserter(all), is_service);
        resource.attributes = {static_cast<uint32_t>(batch.attributes.size()), static_cast<uint32_t>(all.size())};
        batch.attributes.insert(batch.attributes.end(), all.begin(), all.end());
        changed = true;
    }
    return changed;
}

}  // namespace

SpanWriter::SpanWriter(Clock& clock,
                       queue::Queue& queue,
                       SpanConfig config,
                       SpanRules rules,
                       SpanLimitsConfig limits,
                       TailSamplingConfig sampling)
    : clock_(clock),
      records_(queue),
      config_(std::move(config)),
      rules_(std::move(rules)),
      limits_(clock, std::move(limits)),
      sampler_(clock, sampling) {}

/// Takes refused spans out of the batch.
SpanOutcome SpanWriter::check(std::string_view tenant, model::SpanBatch& batch, bool& changed) {
    SpanOutcome outcome;
    const SpanTimes times{.oldest_ns = ns_of_ms(clock_.settled_ms() - expiry_age_ms(config_)),
                          .newest_ns = (clock_.now_ms() + config_.future_ms_max) * NS_PER_MS};
    const std::vector<ServiceLimits::Verdict> verdicts = limits_.evaluate(tenant, batch);
    const auto has = [&](size_t i, ServiceLimits::Verdict verdict) {
        return !verdicts.empty() && verdicts[i] == verdict;
    };
    size_t kept = 0;
    for (size_t i = 0; i < batch.spans.size(); ++i) {
        model::Span& span = batch.spans[i];
        const bool is_left_out = has(i, ServiceLimits::Verdict::leave_out);
        if (is_left_out && (span.flags & model::SPAN_IMPORTED) == 0) {  // an import must report what it loses
            ++outcome.left_out;
            continue;
        }
        std::optional<SpanRefusal> reason = check_span(batch, span, config_, times);
        if (needs_truncation(reason)) {
            reason.reset();
            changed = true;
        }
        if (!reason && (is_left_out || has(i, ServiceLimits::Verdict::refuse))) reason = SpanRefusal::over_limit;
        if (reason) {
            ++outcome.by_reason[static_cast<size_t>(*reason)];
            ++outcome.refused;
            if (outcome.first_reason) continue;
            outcome.first_reason = reason;
            outcome.first_message = explain(*reason, config_);
            const std::optional<std::string> redacted = rules_.scrub(span.name);
            if (redacted) span.name = *redacted;  // the span is not kept
            outcome.first_span = show_span(batch, span);
            outcome.first_span = rules_.scrub(outcome.first_span).value_or(outcome.first_span);  // the service name
            continue;
        }
        if (span.end_ns < span.start_ns) {  // the clock was set back meanwhile, or the end is missing
            if (span.end_ns == 0) span.flags |= model::SPAN_UNFINISHED;
            span.end_ns = span.start_ns;
            changed = true;
            spans_turned.add();
        }
        if (&batch.spans[kept] != &span) batch.spans[kept] = span;
        ++kept;
    }
    batch.spans.resize(kept);
    changed |= outcome.refused + outcome.left_out > 0;
    outcome.accepted = batch.spans.size();
    return outcome;
}

Result<SpanOutcome> SpanWriter::write(std::string_view tenant, std::string message) {
    TRY(records_.accepting());  // what is refused now need not be decoded
    const auto spans = std::make_shared<codec::DecodedSpans>();
    spans->tenant = tenant;
    spans->message = std::move(message);
    TRY(codec::decode_otlp_spans(spans->message, spans->batch, spans->span_bytes));
    bool changed = assign_missing_times(spans->batch, clock_.now_ms() * NS_PER_MS);
    changed |= name_unknown_services(spans->batch);
    SpanOutcome outcome = check(tenant, spans->batch, changed);
    const uint64_t ahead = outcome.by_reason[static_cast<size_t>(SpanRefusal::too_far_ahead)];
    if (outcome.accepted == 0 && ahead > 0 && ahead == outcome.refused && clock_.behind())
        return Error{Code::try_again, std::string(SPAN_CLOCK_BEHIND)};
    if (outcome.accepted > 0) {
        std::deque<std::string> texts;
        const bool may_be_oversized = changed;
        changed |= rules_.apply(spans->batch, texts);
        // after redaction, which would not recognize a secret that was cut in half
        if (may_be_oversized) truncate_oversized(spans->batch, config_);
        changed |= sampler_.mark(tenant, spans->batch);
        if (changed) {
            std::string kept;
            codec::encode_otlp_spans(spans->batch, kept);
            spans->message = std::move(kept);
            TRY(codec::decode_otlp_spans(spans->message, spans->batch, spans->span_bytes));
        }
        queue::Append append;
        append.topic = static_cast<uint32_t>(queue::Topic::spans);
        append.payload = codec::encode_span_record(tenant, spans->message);
        append.decoded = spans;
        append.decoded_bytes = memory_bytes(*spans);
        outcome.offset = TRY(records_.write(std::move(append)));
    }
    spans_accepted.add(outcome.accepted);
    spans_left_out.add(outcome.left_out);
    for (size_t i = 0; i < SPAN_REFUSAL_COUNT; ++i)
        if (outcome.by_reason[i] > 0)
            spans_refused.at({std::string(to_string(static_cast<SpanRefusal>(i)))}).add(outcome.by_reason[i]);
    return outcome;
}

Result<uint64_t> SpanWriter::erase(std::string_view tenant, const codec::SpanDeletion& deletion) {
    queue::Append append;
    append.topic = static_cast<uint32_t>(queue::Topic::spans);
    append.admission = queue::Admission::cleanup;
    append.payload = codec::encode_span_deletion(tenant, deletion);
    return records_.write(std::move(append));
}

}  // namespace belfry::ingest
