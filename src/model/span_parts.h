#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::model {

/// A bit of `Span::flags`, outside those that OTLP defines: the sender gave no start time, so the span has one that Belfry
/// chose. Zipkin's tracers report late tags this way. Any other part of the same span has the real times.
inline constexpr uint32_t SPAN_UNTIMED = 1U << 31;

/// Another such bit, set only on finished root spans: tail sampling drops this trace unless it turns out to have an error. It is
/// set before the span is written to the WAL, so every node and every replay sees the same decision.
inline constexpr uint32_t SPAN_SAMPLED_OUT = 1U << 30;

/// A third one: the sender gave no end time, so it will probably report the span again. The trace store does not keep it.
inline constexpr uint32_t SPAN_UNFINISHED = 1U << 29;

/// The span comes from an export that also has its span metrics, so it is neither counted nor sampled again. The trace store does
/// not keep this bit.
inline constexpr uint32_t SPAN_IMPORTED = 1U << 28;

/// A root is usually reported last, and an early report of it has no duration. For model::Span and the store's rows.
template <typename Span>
[[nodiscard]] bool is_finished_root(const Span& span) {
    return span.parent_id == decltype(span.parent_id){} && span.end_ns > span.start_ns &&
           (span.flags & SPAN_UNTIMED) == 0;
}

/// The service of spans that name none, as in OpenTelemetry's semantic conventions.
inline constexpr std::string_view UNKNOWN_SERVICE = "unknown_service";

}  // namespace belfry::model
