#pragma once

#include "base/ascii.h"
#include "model/span.h"

namespace belfry::trend {

/// Whether the span's resource has `belfry.span_metrics=false`. Its spans are a biased sample, such as only the failed requests.
[[nodiscard]] inline bool has_opted_out(const model::SpanBatch& batch, const model::Span& span) {
    for (const auto& [key, value] : batch.attributes_of(batch.resource_of(span).attributes))
        if (key == "belfry.span_metrics")
            return value.kind == model::ValueKind::boolean ? !value.boolean : equals_ignoring_case(value.text, "false");
    return false;
}

}  // namespace belfry::trend
