#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::model {

/// A bit of `Span::flags`, outside those that OTLP defines: the sender gave no start time, so the span has one that Belfry
/// chose. Zipkin's tracers report late tags this way. Any other part of the same span has the real times.
inline constexpr uint32_t SPAN_UNTIMED = 1U << 31;

/// The service of spans that name none, as in OpenTelemetry's semantic conventions.
inline constexpr std::string_view UNKNOWN_SERVICE = "unknown_service";

}  // namespace belfry::model
