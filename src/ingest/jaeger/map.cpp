#include "ingest/jaeger/map.h"

namespace belfry::ingest::jaeger {

void set_parent(const std::vector<Reference>& references, TaggedSpan& to) {
    model::Span& span = to.span;
    const auto may_be_parent = [&](const Reference& one) {
        return one.link.trace_id == span.trace_id &&
               (span.parent_id == model::SpanId{} || one.link.span_id == span.parent_id);
    };
    const auto add_link = [&](const Reference& one, bool with_type) {
        TaggedSpan::Link& link = to.links.emplace_back(TaggedSpan::Link{.link = one.link});
        if (with_type)
            link.attributes.push_back(
                text_attribute("opentracing.ref_type", one.child_of ? "child_of" : "follows_from"));
    };
    const auto is_set = [](const Reference& one) { return one.link.span_id != model::SpanId{}; };
    auto parent = std::find_if(references.begin(), references.end(),
                               [&](const Reference& one) { return is_set(one) && one.child_of && may_be_parent(one); });
    if (parent == references.end())
        parent = std::find_if(references.begin(), references.end(),
                              [&](const Reference& one) { return is_set(one) && may_be_parent(one); });
    for (auto one = references.begin(); one != references.end(); ++one)
        if (is_set(*one) && (one != parent || !one->child_of)) add_link(*one, one == parent || one->child_of);
    if (parent != references.end()) span.parent_id = parent->link.span_id;
}

}  // namespace belfry::ingest::jaeger
