#include "store/trace/span_table.h"

#include "base/bytes.h"
#include "model/numeric_string.h"
#include "model/span_parts.h"
#include "store/trace/span_merge.h"

namespace belfry::store {

using model::SpanField;
using model::SpanOperator;
using model::ValueKind;

namespace {

using Key = SpanOrder::Key;

bool by_start(const Key& a, const Key& b) {
    return a.start_ns != b.start_ns ? a.start_ns < b.start_ns : a.place < b.place;
}

/// Then by arrival. True when an ID is repeated.
bool sort_by_id(std::vector<Key>& keys) {
    std::sort(keys.begin(), keys.end(),
              [](const Key& a, const Key& b) { return std::pair(a.span_id, a.place) < std::pair(b.span_id, b.place); });
    return std::adjacent_find(keys.begin(), keys.end(),
                              [](const Key& a, const Key& b) { return a.span_id == b.span_id; }) != keys.end();
}

uint64_t number_of(const model::SpanId& id) {
    return get_le<uint64_t>(reinterpret_cast<const char*>(id.data()));
}

bool is_equal(const SpanTable& table, AttributeRow a, AttributeRow b) {
    const uint64_t* const values = table.values.data();
    return a.shape == b.shape &&
           std::equal(values + a.values, values + a.values + table.shapes[a.shape].count, values + b.values);
}

bool is_equal(const SpanTable& table, const SpanTable::Span& a, const SpanTable::Span& b) {
    const auto fields = [](const SpanTable::Span& s) {
        return std::tie(s.parent_id, s.start_ns, s.end_ns, s.scope, s.name, s.status_message, s.trace_state, s.flags,
                        s.events.count, s.links.count, s.kind, s.status);
    };
    if (fields(a) != fields(b) || !is_equal(table, a.attributes, b.attributes)) return false;
    for (uint32_t i = 0; i < a.events.count; ++i) {
        const SpanTable::Event& x = table.events[a.events.begin + i];
        const SpanTable::Event& y = table.events[b.events.begin + i];
        if (x.time_ns != y.time_ns || x.name != y.name || !is_equal(table, x.attributes, y.attributes)) return false;
    }
    for (uint32_t i = 0; i < a.links.count; ++i) {
        const SpanTable::Link& x = table.links[a.links.begin + i];
        const SpanTable::Link& y = table.links[b.links.begin + i];
        if (x.trace_id != y.trace_id || x.span_id != y.span_id || !is_equal(table, x.attributes, y.attributes))
            return false;
    }
    return true;
}

SpanReport report_of(const SpanTable& table, const SpanTable::Span& span) {
    const uint32_t service = service_of(table, table.resources[table.scopes[span.scope].resource]);
    return {span.kind, span.flags, span.start_ns, span.end_ns, table.texts[service]};
}

}  // namespace

std::span<const Owner> owners_of(model::AttributeScope scope) {
    static constexpr Owner ANY[] = {Owner::span, Owner::resource};
    static constexpr Owner ONE[] = {Owner::resource, Owner::scope, Owner::span, Owner::event, Owner::link};
    const auto one = [](Owner owner) { return std::span(ONE).subspan(static_cast<size_t>(owner), 1); };
    switch (scope) {
        case model::AttributeScope::any: return ANY;
        case model::AttributeScope::span: return one(Owner::span);
        case model::AttributeScope::resource: return one(Owner::resource);
        case model::AttributeScope::event: return one(Owner::event);
        case model::AttributeScope::link: return one(Owner::link);
        case model::AttributeScope::scope: return one(Owner::scope);
    }
    return ANY;
}

uint32_t service_of(const SpanTable& table, const SpanTable::Resource& resource) {
    const SpanTable::Shape shape = table.shapes[resource.attributes.shape];
    for (uint32_t i = 0; i < shape.count; ++i) {
        const AttributeColumn& column = table.columns[table.shape_columns[shape.begin + i]];
        if (column.kind == model::ValueKind::text && table.texts[column.key] == SERVICE_NAME)
            return static_cast<uint32_t>(table.values[resource.attributes.values + i]);
    }
    return 0;
}

void SpanTable::clear() {
    texts = {};
    columns.clear();
    shape_columns.clear();
    shapes.assign(1, {});
    values.clear();
    resources.clear();
    scopes.clear();
    traces.clear();
    spans.clear();
    events.clear();
    links.clear();
}

void SpanOrder::settle() {
    const auto by_id = [](const Key& a, const Key& b) {
        return std::tuple(a.span_id, a.kind, a.place) < std::tuple(b.span_id, b.kind, b.place);
    };
    std::sort(keys.begin(), keys.end(), by_id);
    const auto is_same = [](const Key& a, const Key& b) { return a.span_id == b.span_id && a.kind == b.kind; };
    keys.erase(std::unique(keys.begin(), keys.end(), is_same), keys.end());
    std::sort(keys.begin(), keys.end(), by_start);
}

bool SpanOrder::settle(const SpanTable& table, const SpanTable::Trace& trace) {
    keys.clear();
    for (uint32_t at = trace.first; at != SpanTable::NONE; at = table.spans[at].next) {
        const SpanTable::Span& span = table.spans[at];
        keys.push_back({number_of(span.span_id), span.start_ns, at, span.kind});
    }
    constexpr size_t COMPARED_MAX = 64;  // a trace with more spans of one ID is left to the reader
    bool has_parts = false;
    if (sort_by_id(keys)) {
        size_t kept = 0;
        size_t first = 0;  // of the kept keys that have the current ID
        for (const Key key : keys) {
            if (keys[first].span_id != key.span_id) first = kept;
            const SpanTable::Span& span = table.spans[key.place];
            const auto earlier = std::span(keys).subspan(first, std::min(kept - first, COMPARED_MAX));
            const auto repeats = [&](const Key& other) { return is_equal(table, table.spans[other.place], span); };
            const auto continues = [&](const Key& other) {
                return is_same_span(report_of(table, table.spans[other.place]), report_of(table, span));
            };
            if (std::any_of(earlier.begin(), earlier.end(), repeats)) continue;
            has_parts =
                has_parts || kept - first > COMPARED_MAX || std::any_of(earlier.begin(), earlier.end(), continues);
            keys[kept++] = key;
        }
        keys.resize(kept);
    }
    std::sort(keys.begin(), keys.end(), by_start);
    return has_parts;
}

bool has_repeated_span_ids(const SpanTable& table, const SpanTable::Trace& trace) {
    std::vector<uint64_t> ids;
    ids.reserve(trace.spans);
    for (uint32_t at = trace.first; at != SpanTable::NONE; at = table.spans[at].next)
        ids.push_back(number_of(table.spans[at].span_id));
    std::sort(ids.begin(), ids.end());
    return std::adjacent_find(ids.begin(), ids.end()) != ids.end();
}

void TraceBuilder::clear() {
    batch_.clear();
}

model::Rows TraceBuilder::add_attributes(const SpanTable& from, AttributeRow row) {
    const SpanTable::Shape shape = from.shapes[row.shape];
    const std::span<const uint32_t> columns(from.shape_columns.data() + shape.begin, shape.count);
    const uint64_t* const values = from.values.data() + row.values;
    const size_t begin = batch_.attributes.size();
    batch_.attributes.resize(begin + columns.size());
    model::Attribute* out = batch_.attributes.data() + begin;
    for (size_t i = 0; i < columns.size(); ++i) {
        if (!columns_.empty() && columns_[columns[i]] == 0) continue;
        const AttributeColumn& column = from.columns[columns[i]];
        out->key = from.texts[column.key];
        set_value(out->value, column.kind, values[i], from.texts);
        ++out;
    }
    const auto end = static_cast<size_t>(out - batch_.attributes.data());
    batch_.attributes.resize(end);
    return {static_cast<uint32_t>(begin), static_cast<uint32_t>(end - begin)};
}

uint32_t TraceBuilder::add_scope(const SpanTable& from, uint32_t scope) {
    if (scope_places_[scope] != SpanTable::NONE) return scope_places_[scope];
    const SpanTable::Scope& s = from.scopes[scope];
    uint32_t& resource = resource_places_[s.resource];
    if (resource == SpanTable::NONE) {
        const SpanTable::Resource& r = from.resources[s.resource];
        resource = static_cast<uint32_t>(batch_.resources.size());
        const model::Rows attributes = add_attributes(from, r.attributes);
        batch_.resources.push_back({attributes, from.texts[r.schema_url]});
    }
    const auto place = static_cast<uint32_t>(batch_.scopes.size());
    const model::Rows attributes = add_attributes(from, s.attributes);
    batch_.scopes.push_back(
        {resource, from.texts[s.name], from.texts[s.version], from.texts[s.schema_url], attributes});
    return scope_places_[scope] = place;
}

void TraceBuilder::add(const SpanTable& from, const SpanTable::Trace& trace, std::span<const uint8_t> columns) {
    columns_ = columns;
    if (scope_places_.size() < from.scopes.size()) scope_places_.resize(from.scopes.size(), SpanTable::NONE);
    if (resource_places_.size() < from.resources.size())
        resource_places_.resize(from.resources.size(), SpanTable::NONE);
    for (uint32_t at = trace.first; at != SpanTable::NONE; at = from.spans[at].next) {
        const SpanTable::Span& s = from.spans[at];
        model::Span& out = batch_.spans.emplace_back();
        out.trace_id = trace.id;
        out.span_id = s.span_id;
        out.parent_id = s.parent_id;
        out.kind = s.kind;
        out.status = s.status;
        out.flags = keeps_sampling_flags_ ? s.flags : s.flags & ~model::SPAN_SAMPLED_OUT;
        out.scope = add_scope(from, s.scope);
        out.start_ns = s.start_ns;
        out.end_ns = s.end_ns;
        out.name = from.texts[s.name];
        out.trace_state = from.texts[s.trace_state];
        out.status_message = from.texts[s.status_message];
        out.attributes = add_attributes(from, s.attributes);
        out.events = {static_cast<uint32_t>(batch_.events.size()), s.events.count};
        for (uint32_t i = 0; i < s.events.count; ++i) {
            const SpanTable::Event& e = from.events[s.events.begin + i];
            const model::Rows attributes = add_attributes(from, e.attributes);
            batch_.events.push_back({e.time_ns, from.texts[e.name], attributes, e.dropped_attributes});
        }
        out.links = {static_cast<uint32_t>(batch_.links.size()), s.links.count};
        for (uint32_t i = 0; i < s.links.count; ++i) {
            const SpanTable::Link& l = from.links[s.links.begin + i];
            const model::Rows attributes = add_attributes(from, l.attributes);
            batch_.links.push_back(
                {l.trace_id, l.span_id, from.texts[l.trace_state], attributes, l.flags, l.dropped_attributes});
        }
        out.dropped_attributes = s.dropped_attributes;
        out.dropped_events = s.dropped_events;
        out.dropped_links = s.dropped_links;
    }
    for (uint32_t at = trace.first; at != SpanTable::NONE; at = from.spans[at].next) {
        const uint32_t scope = from.spans[at].scope;
        scope_places_[scope] = SpanTable::NONE;
        resource_places_[from.scopes[scope].resource] = SpanTable::NONE;
    }
}

void TraceBuilder::merge_repeated_ids() {
    std::vector<Key>& keys = order_.keys;
    std::vector<uint32_t> places;
    std::vector<uint32_t> arrivals;  // of each span in `ordered_`
    ordered_.clear();
    for (size_t i = 0; i < keys.size(); ++i) {
        places.push_back(keys[i].place);
        if (i + 1 < keys.size() && keys[i + 1].span_id == keys[i].span_id) continue;
        if (places.size() == 1)
            ordered_.push_back(batch_.spans[places[0]]);
        else
            merge_reports(batch_, places, ordered_);
        for (size_t k = 0; arrivals.size() < ordered_.size(); ++k)
            arrivals.push_back(places[k]);
        places.clear();
    }
    keys.clear();
    for (size_t i = 0; i < ordered_.size(); ++i) {
        batch_.spans[arrivals[i]] = ordered_[i];
        keys.push_back({.start_ns = ordered_[i].start_ns, .place = arrivals[i]});
    }
}

const model::SpanBatch& TraceBuilder::finish() {
    auto& spans = batch_.spans;
    order_.keys.clear();
    for (uint32_t i = 0; i < spans.size(); ++i)
        order_.keys.push_back({number_of(spans[i].span_id), spans[i].start_ns, i, spans[i].kind});
    if (sort_by_id(order_.keys)) merge_repeated_ids();
    std::sort(order_.keys.begin(), order_.keys.end(), by_start);
    ordered_.clear();
    for (const SpanOrder::Key& key : order_.keys)
        ordered_.push_back(spans[key.place]);
    spans.swap(ordered_);
    return batch_;
}

// ---------------------------------------------------------------- conditions

namespace {

template <typename T>
bool compare(const T& value, SpanOperator op, const T& wanted) {
    switch (op) {
        case SpanOperator::equal: return value == wanted;
        case SpanOperator::greater: return value > wanted;
        case SpanOperator::greater_equal: return value >= wanted;
        case SpanOperator::less: return value < wanted;
        case SpanOperator::less_equal: return value <= wanted;
        case SpanOperator::exists: return true;
    }
    return true;
}

bool is_number(const model::AttributeValue& v) {
    return v.kind == ValueKind::integer || v.kind == ValueKind::real;
}
double as_real(const model::AttributeValue& v) {
    return v.kind == ValueKind::real ? v.real : static_cast<double>(v.integer);
}

bool any_meets(std::span<const model::Attribute> attributes, const model::SpanCondition& c) {
    return std::any_of(attributes.begin(), attributes.end(),
                       [&](const model::Attribute& a) { return a.key == c.key && meets(a.value, c); });
}

bool attribute_meets(const model::SpanBatch& trace, const model::Span& s, const model::SpanCondition& c) {
    const auto resource = [&] { return any_meets(trace.attributes_of(trace.resource_of(s).attributes), c); };
    switch (c.scope) {
        case model::AttributeScope::any: return any_meets(trace.attributes_of(s.attributes), c) || resource();
        case model::AttributeScope::span: return any_meets(trace.attributes_of(s.attributes), c);
        case model::AttributeScope::resource: return resource();
        case model::AttributeScope::scope: return any_meets(trace.attributes_of(trace.scopes[s.scope].attributes), c);
        case model::AttributeScope::event:
            for (const model::SpanEvent& e : trace.events_of(s))
                if (any_meets(trace.attributes_of(e.attributes), c)) return true;
            return false;
        case model::AttributeScope::link:
            for (const model::SpanLink& l : trace.links_of(s))
                if (any_meets(trace.attributes_of(l.attributes), c)) return true;
            return false;
    }
    return true;
}

bool span_meets(const model::SpanBatch& trace, const model::Span& s, const model::SpanCondition& c) {
    switch (c.field) {
        case SpanField::attribute: return attribute_meets(trace, s, c);
        case SpanField::service: {
            model::SpanCondition service = c;
            service.key = SERVICE_NAME;
            return any_meets(trace.attributes_of(trace.resource_of(s).attributes), service);
        }
        case SpanField::name: return compare(s.name, c.op, c.value.text);
        case SpanField::status_message: return compare(s.status_message, c.op, c.value.text);
        case SpanField::kind: return compare(static_cast<int64_t>(s.kind), c.op, c.value.integer);
        case SpanField::status: return compare(static_cast<int64_t>(s.status), c.op, c.value.integer);
        case SpanField::duration_ns: {
            model::AttributeValue duration;
            duration.kind = ValueKind::integer;
            duration.integer = duration_ns_of({s.start_ns, s.end_ns});
            return meets(duration, c);
        }
    }
    return true;
}

}  // namespace

bool meets(const model::AttributeValue& value, const model::SpanCondition& condition) {
    if (condition.op == SpanOperator::exists) return true;
    const model::AttributeValue& wanted = condition.value;
    if (is_number(value) && is_number(wanted)) {
        if (value.kind == ValueKind::integer && wanted.kind == ValueKind::integer)
            return compare(value.integer, condition.op, wanted.integer);
        return compare(as_real(value), condition.op, as_real(wanted));
    }
    if (value.kind == ValueKind::text && is_number(wanted) && condition.op != SpanOperator::equal) {
        const model::AttributeValue number = model::number_in(value.text);
        return is_number(number) && meets(number, condition);
    }
    if (value.kind != wanted.kind) return value.kind == ValueKind::array;  // what some element of it may meet
    if (value.kind == ValueKind::boolean) return compare(value.boolean, condition.op, wanted.boolean);
    return compare(value.text, condition.op, wanted.text);
}

bool meets(const model::SpanBatch& trace, const model::TraceScan& scan) {
    const auto any = [&](const auto& accepts) { return std::any_of(trace.spans.begin(), trace.spans.end(), accepts); };
    if (!any([&](const model::Span& s) { return is_in({s.start_ns, s.end_ns}, scan.from_ns, scan.to_ns); }))
        return false;
    return std::all_of(scan.conditions.begin(), scan.conditions.end(), [&](const model::SpanCondition& c) {
        return any([&](const model::Span& s) { return span_meets(trace, s, c); });
    });
}

}  // namespace belfry::store
