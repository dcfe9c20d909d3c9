#include "api/jaeger/tags.h"

#include "model/span_text.h"

namespace belfry::jaeger {

void for_each_tag(const model::SpanBatch& trace, const model::Span& span, const UseTag& use) {
    using model::AttributeValue;
    using model::ValueKind;
    const auto text = [&](std::string_view key, std::string_view value) {
        if (!value.empty()) use(key, AttributeValue{.kind = ValueKind::text, .text = value});
    };
    for (const model::Attribute& attribute : trace.attributes_of(span.attributes))
        use(attribute.key, attribute.value);
    const model::SpanScope& scope = trace.scopes[span.scope];
    text("otel.scope.name", scope.name);
    text("otel.scope.version", scope.version);
    if (span.kind != model::SpanKind::unspecified) text("span.kind", word_for(span.kind));
    if (span.status == model::SpanStatus::error)
        use("error", AttributeValue{.kind = ValueKind::boolean, .boolean = true});
    if (span.status != model::SpanStatus::unset)
        text("otel.status_code", span.status == model::SpanStatus::ok ? "OK" : "ERROR");
    text("otel.status_description", span.status_message);
    text("w3c.tracestate", span.trace_state);
}

void for_each_reference(const model::SpanBatch& trace, const model::Span& span, const UseReference& use) {
    const auto type_of = [&](const model::SpanLink& link) {
        for (const model::Attribute& attribute : trace.attributes_of(link.attributes))
            if (attribute.key == "opentracing.ref_type") return attribute.value.text;
        return std::string_view();
    };
    // A link to the parent sets the type of the parent's reference, which comes first.
    const bool has_parent = span.parent_id != model::SpanId{};
    const auto is_to_parent = [&](const model::SpanLink& link) {
        return has_parent && link.trace_id == span.trace_id && link.span_id == span.parent_id;
    };
    bool child_of_parent = true;
    for (const model::SpanLink& link : trace.links_of(span))
        if (is_to_parent(link)) child_of_parent = type_of(link) == "child_of";
    if (has_parent) use(child_of_parent, span.trace_id, span.parent_id);
    for (const model::SpanLink& link : trace.links_of(span))
        if (!is_to_parent(link)) use(type_of(link) == "child_of", link.trace_id, link.span_id);
}

}  // namespace belfry::jaeger
