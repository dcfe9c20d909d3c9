#pragma once

#include "model/span.h"

#include <functional>
#include <string_view>

namespace belfry::jaeger {

/// Calls `use` for each tag of a span: its attributes, and what OpenTelemetry has in fields of its own.
using UseTag = std::function<void(std::string_view key, const model::AttributeValue& value)>;
void for_each_tag(const model::SpanBatch& trace, const model::Span& span, const UseTag& use);

/// The parent and the links of a span as Jaeger's references.
using UseReference = std::function<void(bool child_of, const model::TraceId& trace, const model::SpanId& span)>;
void for_each_reference(const model::SpanBatch& trace, const model::Span& span, const UseReference& use);

}  // namespace belfry::jaeger
