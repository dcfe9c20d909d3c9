#include "query/traceql/trace_view.h"

#include "codec/otlp_value.h"
#include "model/span_text.h"
#include "query/traceql/print.h"

namespace belfry::traceql {
namespace {

/// Ends before starts, and times of 1970 and 2262, come from outside.
int64_t length_of(int64_t start_ns, int64_t end_ns) {
    int64_t out = 0;
    if (__builtin_sub_overflow(end_ns, start_ns, &out)) return end_ns < start_ns ? 0 : INT64_MAX;
    return std::max<int64_t>(out, 0);
}

bool is_of_events_or_links(const Field& field) {
    if (field.kind == Field::Kind::attribute)
        return field.scope == AttributeScope::event || field.scope == AttributeScope::link;
    return field.kind == Field::Kind::intrinsic;  // the others are never lists
}

}  // namespace

const TraceTree& TraceView::tree() {
    if (!tree_) tree_.emplace(trace_);
    return *tree_;
}

uint32_t TraceView::root() {
    if (!root_) root_ = root_of(trace_);
    return *root_;
}

const TraceView::Times& TraceView::times() {
    if (times_) return *times_;
    int64_t first_ns = INT64_MAX;
    int64_t last_ns = INT64_MIN;
    for (const model::Span& span : trace_.spans) {
        first_ns = std::min(first_ns, span.start_ns);
        last_ns = std::max({last_ns, span.start_ns, span.end_ns});
    }
    return times_.emplace(Times{first_ns, length_of(first_ns, last_ns)});
}

int64_t TraceView::start_ns() {
    return times().start_ns;
}
int64_t TraceView::duration_ns() {
    return times().duration_ns;
}

Value TraceView::one_of(std::vector<Value> values) {
    if (values.empty()) return {};
    if (values.size() == 1) return values[0];
    return {.type = Type::list, .elements = &lists_.emplace_back(std::move(values))};
}

Value TraceView::converted(const model::AttributeValue& value) {
    switch (value.kind) {
        case model::ValueKind::none: return {};
        case model::ValueKind::text: return Value::of(value.text);
        case model::ValueKind::boolean: return Value::of_boolean(value.boolean);
        case model::ValueKind::integer: return Value::of_integer(value.integer);
        case model::ValueKind::real: return Value::of_real(value.real);
        case model::ValueKind::bytes:
        case model::ValueKind::map: return {.type = Type::other};
        case model::ValueKind::array: break;
    }
    std::vector<Value> elements;
    codec::ValueWalk walk(value);
    while (walk.next()) {
        const Value element = converted(walk.element().value);
        elements.push_back(element.type == Type::list ? Value{.type = Type::other} : element);
    }
    return {.type = Type::list, .elements = &lists_.emplace_back(std::move(elements))};
}

Value TraceView::find(model::Rows rows, const Field& field) {
    for (const model::Attribute& attribute : trace_.attributes_of(rows))
        if (attribute.key == field.text)
            return field.as_json ? kept(codec::to_json(attribute.value)) : converted(attribute.value);
    return {};
}

Value TraceView::attribute(const Field& field, uint32_t index) {
    if (field.of_parent) index = tree().parent(index);
    if (index == TraceTree::NONE) return {};
    const model::Span& span = trace_.spans[index];
    switch (field.scope) {
        case AttributeScope::any: {
            const Value own = find(span.attributes, field);
            return own.type != Type::nil ? own : find(trace_.resource_of(span).attributes, field);
        }
        case AttributeScope::span: return find(span.attributes, field);
        case AttributeScope::resource: return find(trace_.resource_of(span).attributes, field);
        case AttributeScope::scope: return find(trace_.scopes[span.scope].attributes, field);
        case AttributeScope::event:
        case AttributeScope::link: break;
    }
    std::vector<Value> values;
    const auto add = [&](model::Rows rows) {
        const Value value = find(rows, field);
        if (value.type == Type::list)
            values.insert(values.end(), value.elements->begin(), value.elements->end());
        else if (value.type != Type::nil)
            values.push_back(value);
    };
    if (field.scope == AttributeScope::event)
        for (const model::SpanEvent& event : trace_.events_of(span))
            add(event.attributes);
    else
        for (const model::SpanLink& link : trace_.links_of(span))
            add(link.attributes);
    return one_of(std::move(values));
}

Value TraceView::of_tree(Intrinsic intrinsic, uint32_t index) {
    const model::Span& span = trace_.spans[index];
    const uint32_t parent = tree().parent(index);
    switch (intrinsic) {
        case Intrinsic::child_count: return Value::of_integer(tree().children_count(index));
        case Intrinsic::nested_set_left: return Value::of_integer(tree().left(index));
        case Intrinsic::nested_set_right: return Value::of_integer(tree().right(index));
        default: break;
    }
    // -1 marks roots, which clients search for as `nestedSetParent < 0`; 0 those whose parent is missing
    if (parent != TraceTree::NONE) return Value::of_integer(tree().left(parent));
    return Value::of_integer(span.parent_id == model::SpanId{} ? -1 : 0);
}

Value TraceView::of_trace(Intrinsic intrinsic) {
    const model::Span& first = trace_.spans[root()];
    switch (intrinsic) {
        case Intrinsic::trace_id: return kept(model::hex_of(first.trace_id));
        case Intrinsic::trace_duration: return Value::of_duration(duration_ns());
        case Intrinsic::trace_spans: return Value::of_integer(spans_count());
        case Intrinsic::root_name: return Value::of(first.name);
        default: return Value::of(model::service_of(trace_, first));
    }
}

Value TraceView::of_events(Intrinsic intrinsic, const model::Span& span) {
    std::vector<Value> values;
    for (const model::SpanEvent& event : trace_.events_of(span))
        values.push_back(intrinsic == Intrinsic::event_name
                             ? Value::of(event.name)
                             : Value::of_duration(length_of(span.start_ns, event.time_ns)));
    return one_of(std::move(values));
}

Value TraceView::of_links(Intrinsic intrinsic, const model::Span& span) {
    std::vector<Value> values;
    for (const model::SpanLink& link : trace_.links_of(span))
        values.push_back(intrinsic == Intrinsic::link_span_id ? kept(model::hex_of(link.span_id))
                                                              : kept(model::hex_of(link.trace_id)));
    return one_of(std::move(values));
}

Value TraceView::intrinsic(Intrinsic intrinsic, uint32_t index) {
    const model::Span& span = trace_.spans[index];
    switch (intrinsic) {
        case Intrinsic::name: return Value::of(span.name);
        case Intrinsic::status: return {.type = Type::status, .integer = static_cast<int64_t>(span.status)};
        case Intrinsic::status_message: return Value::of(span.status_message);
        case Intrinsic::kind: return {.type = Type::kind, .integer = static_cast<int64_t>(span.kind)};
        case Intrinsic::duration: return Value::of_duration(model::duration_ns_of(span));
        case Intrinsic::span_id: return kept(model::hex_of(span.span_id));
        case Intrinsic::parent_id:
        case Intrinsic::parent:
            return span.parent_id == model::SpanId{} ? Value() : kept(model::hex_of(span.parent_id));
        case Intrinsic::child_count:
        case Intrinsic::nested_set_left:
        case Intrinsic::nested_set_right:
        case Intrinsic::nested_set_parent: return of_tree(intrinsic, index);
        case Intrinsic::trace_id:
        case Intrinsic::trace_duration:
        case Intrinsic::trace_spans:
        case Intrinsic::root_name:
        case Intrinsic::root_service: return of_trace(intrinsic);
        case Intrinsic::event_name:
        case Intrinsic::event_time_since_start: return of_events(intrinsic, span);
        case Intrinsic::link_trace_id:
        case Intrinsic::link_span_id: return of_links(intrinsic, span);
        case Intrinsic::scope_name: return Value::of(trace_.scopes[span.scope].name);
        case Intrinsic::scope_version: return Value::of(trace_.scopes[span.scope].version);
    }
    return {};
}

Value TraceView::evaluate(const Field& field, uint32_t span) {
    switch (field.kind) {
        case Field::Kind::literal: return field.value;
        case Field::Kind::attribute: return attribute(field, span);
        case Field::Kind::intrinsic: return intrinsic(field.intrinsic, span);
        case Field::Kind::negate: {
            const Value value = evaluate(*field.left, span);
            return value.type == Type::boolean ? Value::of_boolean(!value.is_true()) : Value();
        }
        case Field::Kind::minus: return calculate(Op::subtract, Value::of_integer(0), evaluate(*field.left, span));
        case Field::Kind::binary: break;
    }
    return binary(field, span);
}

Value TraceView::single_value(const Field& field, uint32_t span) {
    const Value value = evaluate(field, span);
    if (value.type != Type::list || !is_of_events_or_links(field)) return value;
    const auto match = matches_.empty() ? matches_.end() : matches_.find({span, print(field)});
    return match != matches_.end() ? match->second : value.elements->front();
}

template <typename Accepts>
void TraceView::note_match(const Field& field, uint32_t span, const Value& values, const Accepts& accepts) {
    if (values.type != Type::list || !is_of_events_or_links(field)) return;
    const auto match = std::find_if(values.elements->begin(), values.elements->end(), accepts);
    if (match != values.elements->end()) matches_.try_emplace({span, print(field)}, *match);
}

Value TraceView::binary(const Field& field, uint32_t span) {
    if (!check_.proceed(1)) return {};
    const Value left = evaluate(*field.left, span);
    if (field.op == Op::any && left.is_true()) return left;
    if (field.op == Op::both && !left.is_true()) return Value::of_boolean(false);
    if (field.pattern) {
        const bool wanted = field.op == Op::matches;
        const auto met = [&](const Value& value) {
            return value.type == Type::text && check_.proceed(value.text.size()) &&
                   field.pattern->matches(value.text) == wanted;
        };
        if (left.type != Type::list) return Value::of_boolean(met(left));
        note_match(*field.left, span, left, met);
        const auto& all = *left.elements;
        return Value::of_boolean(wanted ? std::any_of(all.begin(), all.end(), met)
                                        : std::all_of(all.begin(), all.end(), met));
    }
    const Value right = evaluate(*field.right, span);
    if (field.op == Op::any || field.op == Op::both) return Value::of_boolean(right.is_true());
    if (is_arithmetic(field.op)) return calculate(field.op, left, right);
    const auto is_nil = [](const Field& side) {
        return side.kind == Field::Kind::literal && side.value.type == Type::nil;
    };
    if (is_nil(*field.left) || is_nil(*field.right))
        return Value::of_boolean((left.type == right.type) == (field.op == Op::equal));
    note_match(*field.left, span, left, [&](const Value& one) { return compare(field.op, one, right); });
    return Value::of_boolean(compare(field.op, left, right));
}

}  // namespace belfry::traceql
