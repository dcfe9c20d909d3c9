#include "store/trace/row_filter.h"

namespace belfry::store {

using model::SpanField;
using model::SpanOperator;
using model::ValueKind;

RowFilter::RowFilter(const model::TraceScan& scan, const SpanRows& rows)
    : table_(rows.table()), one_span_meets_all_(scan.one_span_meets_all || !scan.whole_traces) {
    for (const model::SpanCondition& wanted : scan.conditions) {
        Condition& c = conditions_.emplace_back();
        c.wanted = &wanted;
        c.key = rows.texts().find(wanted.field == SpanField::service ? SERVICE_NAME : std::string_view(wanted.key));
        if (wanted.value.kind == ValueKind::text) c.text = rows.texts().find(wanted.value.text);
    }
}

bool RowFilter::word_meets(const Condition& condition, ValueKind kind, uint64_t word) const {
    const model::SpanCondition& wanted = *condition.wanted;
    if (kind == ValueKind::text && wanted.op == SpanOperator::equal && wanted.value.kind == ValueKind::text)
        return condition.text == word;
    return meets(value_of(kind, word, table_.texts), wanted);
}

bool RowFilter::row_meets(const Condition& condition, AttributeRow row) const {
    if (!condition.key) return false;
    const SpanTable::Shape shape = table_.shapes[row.shape];
    for (uint32_t i = 0; i < shape.count; ++i) {
        const AttributeColumn& column = table_.columns[table_.shape_columns[shape.begin + i]];
        if (column.key == *condition.key && word_meets(condition, column.kind, table_.values[row.values + i]))
            return true;
    }
    return false;
}

// There are few, and each has many spans.
bool RowFilter::resource_meets(Condition& condition, uint32_t resource) const {
    if (condition.resources.size() <= resource) condition.resources.resize(table_.resources.size());
    Condition::Answer& answer = condition.resources[resource];
    if (answer == Condition::Answer::unknown)
        answer = row_meets(condition, table_.resources[resource].attributes) ? Condition::Answer::yes
                                                                             : Condition::Answer::no;
    return answer == Condition::Answer::yes;
}

bool RowFilter::span_meets(Condition& condition, const SpanTable::Span& span) const {
    const auto number_meets = [&](auto number) {
        return word_meets(condition, ValueKind::integer, static_cast<uint64_t>(number));
    };
    const auto resource = [&] { return resource_meets(condition, table_.scopes[span.scope].resource); };
    switch (condition.wanted->field) {
        case SpanField::service: return resource();
        case SpanField::name: return word_meets(condition, ValueKind::text, span.name);
        case SpanField::status_message: return word_meets(condition, ValueKind::text, span.status_message);
        case SpanField::kind: return number_meets(span.kind);
        case SpanField::status: return number_meets(span.status);
        case SpanField::duration_ns: return number_meets(duration_ns_of({span.start_ns, span.end_ns}));
        case SpanField::attribute: break;
    }
    switch (condition.wanted->scope) {
        case model::AttributeScope::any: return row_meets(condition, span.attributes) || resource();
        case model::AttributeScope::span: return row_meets(condition, span.attributes);
        case model::AttributeScope::resource: return resource();
        default: return true;  // seen when the trace is put together
    }
}

bool RowFilter::may_meet(const SpanTable::Trace& trace) {
    const auto any = [&](const auto& accepts) {
        for (uint32_t at = trace.first; at != SpanTable::NONE; at = table_.spans[at].next)
            if (accepts(table_.spans[at])) return true;
        return false;
    };
    const auto is_met = [&](const SpanTable::Span& span) {
        return [&](Condition& condition) { return span_meets(condition, span); };
    };
    const bool each_is_met = std::all_of(conditions_.begin(), conditions_.end(), [&](Condition& condition) {
        return any([&](const SpanTable::Span& span) { return span_meets(condition, span); });
    });
    if (!each_is_met || !one_span_meets_all_ || conditions_.size() < 2) return each_is_met;
    const auto meets_all = [&](const SpanTable::Span& span) {
        return std::all_of(conditions_.begin(), conditions_.end(), is_met(span));
    };
    return any(meets_all) || has_repeated_span_ids(table_, trace);  // the parts of one span may meet them together
}

}  // namespace belfry::store
