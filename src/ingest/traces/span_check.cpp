#include "ingest/traces/span_check.h"

#include "base/duration.h"
#include "base/hex.h"
#include "base/utf8.h"

namespace belfry::ingest {
namespace {

constexpr size_t SHOWN_BYTES_MAX = 100;

uint64_t text_bytes(const model::SpanBatch& batch, model::Rows rows) {
    uint64_t bytes = 0;
    for (const model::Attribute& attribute : batch.attributes_of(rows))
        bytes += attribute.key.size() + attribute.value.text.size();
    return bytes;
}

std::string_view cut(std::string_view text) {
    text = text.substr(0, SHOWN_BYTES_MAX);
    return text.substr(0, utf8_prefix(text));
}

}  // namespace

std::string_view to_string(SpanRefusal reason) {
    static constexpr std::string_view NAMES[SPAN_REFUSAL_COUNT] = {
        "invalid_id", "invalid_time", "too_old", "too_far_ahead", "too_many_attributes", "too_large", "over_limit"};
    return NAMES[static_cast<size_t>(reason)];
}

std::optional<SpanRefusal> check_span(const model::SpanBatch& batch,
                                      const model::Span& span,
                                      const SpanConfig& config,
                                      const SpanTimes& times) {
    if (span.trace_id == model::TraceId{} || span.span_id == model::SpanId{}) return SpanRefusal::invalid_id;
    if (span.start_ns <= 0 || span.end_ns < 0) return SpanRefusal::invalid_time;
    if (span.start_ns < times.oldest_ns) return SpanRefusal::too_old;
    if (std::max(span.start_ns, span.end_ns) > times.newest_ns) return SpanRefusal::too_far_ahead;
    uint64_t attributes = span.attributes.count;
    uint64_t bytes = span.name.size() + span.status_message.size() + span.trace_state.size();
    bytes += text_bytes(batch, span.attributes);
    for (const model::SpanEvent& event : batch.events_of(span)) {
        attributes += event.attributes.count;
        bytes += sizeof event + event.name.size() + text_bytes(batch, event.attributes);
    }
    for (const model::SpanLink& link : batch.links_of(span)) {
        attributes += link.attributes.count;
        bytes += sizeof link + link.trace_state.size() + text_bytes(batch, link.attributes);
    }
    if (attributes > config.attributes_max) return SpanRefusal::too_many_attributes;
    if (bytes > config.span_bytes_max) return SpanRefusal::too_large;
    return std::nullopt;
}

std::string explain(SpanRefusal reason, const SpanConfig& config) {
    switch (reason) {
        case SpanRefusal::invalid_id:
            return "trace ID and span ID are required, and IDs must be well-formed and not all zeros";
        case SpanRefusal::invalid_time: return "start time is missing or outside the years 1970 to 2262";
        case SpanRefusal::too_old:
            return fmt::format("span started more than {} ago (server.retention)",
                               format_duration_ms(current_retention_ms(config)));
        case SpanRefusal::too_far_ahead:
            return fmt::format("span ends more than {} in the future (span.future_max)",
                               format_duration_ms(config.future_ms_max));
        case SpanRefusal::too_many_attributes:
            return fmt::format("more than {} attributes, including those of events and links (span.attributes_max)",
                               config.attributes_max);
        case SpanRefusal::too_large:
            return fmt::format("more than {} bytes of strings (span.bytes_max)", config.span_bytes_max);
        case SpanRefusal::over_limit: return "the service exceeded its rate limit (span.limits)";
    }
    return "";
}

std::string show_span(const model::SpanBatch& batch, const model::Span& span) {
    std::string out = fmt::format("\"{}\"", cut(span.name));
    for (const model::Attribute& attribute : batch.attributes_of(batch.resource_of(span).attributes))
        if (attribute.key == "service.name") out += fmt::format(" of {}", cut(attribute.value.text));
    return out + ", trace " + hex_encode(span.trace_id);
}

}  // namespace belfry::ingest
