#include "store/trace/span_rows.h"

#include "model/span_parts.h"

#include <bit>

namespace belfry::store {
namespace {

__extension__ using uint128 = unsigned __int128;

uint64_t mix(uint64_t a, uint64_t b) {
    const auto product = static_cast<uint128>(a ^ 0x9e3779b97f4a7c15) * (b ^ 0xbf58476d1ce4e5b9);
    return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

constexpr uint64_t MAP_ENTRY_BYTES = 56;  // of an unordered_map, with its share of buckets

}  // namespace

void SpanRows::clear() {
    table_.clear();
    texts_.clear();
    nodes_.clear();
    node_after_.clear();
    column_places_.clear();
    resource_places_.clear();
    scope_places_.clear();
    trace_places_.clear();
    joined_.clear();
    longest_ns_.clear();
    latest_trace_ = 0;
}

uint64_t SpanRows::memory_bytes() const {
    const auto of = [](const auto& list) { return list.capacity() * sizeof(list[0]); };
    return texts_.memory_bytes() + of(table_.values) + of(table_.spans) + of(table_.traces) + of(table_.events) +
           of(table_.links) + of(table_.resources) + of(table_.scopes) + of(table_.shape_columns) + of(nodes_) +
           trace_places_.memory_bytes() + MAP_ENTRY_BYTES * (node_after_.size() + column_places_.size());
}

std::optional<uint32_t> SpanRows::find(const model::TraceId& id) const {
    return trace_places_.find(table_.traces, id);
}

uint32_t SpanRows::next_node(uint32_t node, Owner owner, const model::Attribute& attribute) {
    const uint32_t latest = nodes_[node].latest;
    if (latest != 0 && nodes_[latest].kind == attribute.value.kind && nodes_[latest].key == attribute.key)
        return latest;
    const uint32_t key = texts_.add(attribute.key);
    const uint64_t column_key =
        uint64_t{key} << 16 | static_cast<uint64_t>(attribute.value.kind) << 8 | static_cast<uint64_t>(owner);
    const auto [column, is_new] = column_places_.try_emplace(column_key, static_cast<uint32_t>(table_.columns.size()));
    if (is_new) table_.columns.push_back({owner, attribute.value.kind, key});
    const auto [after, is_first] =
        node_after_.try_emplace(uint64_t{node} << 32 | column->second, static_cast<uint32_t>(nodes_.size()));
    if (is_first)
        nodes_.push_back({.column = column->second,
                          .parent = node,
                          .count = nodes_[node].count + 1,
                          .kind = attribute.value.kind,
                          .key = texts_.all()[key]});
    nodes_[node].latest = after->second;
    return after->second;
}

uint32_t SpanRows::shape_of(uint32_t node) {
    uint32_t& shape = nodes_[node].shape;
    if (shape != SpanTable::NONE) return shape;
    const uint32_t count = nodes_[node].count;
    if (count == 0) return shape = 0;
    shape = static_cast<uint32_t>(table_.shapes.size());
    const auto begin = static_cast<uint32_t>(table_.shape_columns.size());
    table_.shapes.push_back({begin, count});
    table_.shape_columns.resize(begin + count);
    for (uint32_t i = count; i > 0; --i) {
        table_.shape_columns[begin + i - 1] = nodes_[node].column;
        node = nodes_[node].parent;
    }
    return shape;
}

AttributeRow SpanRows::add_attributes(Owner owner, std::span<const model::Attribute> attributes) {
    AttributeRow row;
    row.values = static_cast<uint32_t>(table_.values.size());
    if (attributes.empty()) return row;
    if (nodes_.empty()) nodes_.resize(OWNER_COUNT);
    auto node = static_cast<uint32_t>(owner);
    for (const model::Attribute& a : attributes) {
        node = next_node(node, owner, a);
        uint64_t word = 0;
        switch (a.value.kind) {
            case model::ValueKind::none: break;
            case model::ValueKind::boolean: word = a.value.boolean ? 1 : 0; break;
            case model::ValueKind::integer: word = static_cast<uint64_t>(a.value.integer); break;
            case model::ValueKind::real: word = std::bit_cast<uint64_t>(a.value.real); break;
            default:
                word = nodes_[node].text;
                if (texts_.all()[word] == a.value.text) break;
                lookups_.push_back({a.value.text});
                unknown_.push_back({node, static_cast<uint32_t>(table_.values.size())});
        }
        table_.values.push_back(word);
    }
    row.shape = shape_of(node);
    return row;
}

void SpanRows::find_texts() {
    texts_.add_all(lookups_);
    for (size_t i = 0; i < lookups_.size(); ++i)
        table_.values[unknown_[i].value] = nodes_[unknown_[i].node].text = lookups_[i].number;
    lookups_.clear();
    unknown_.clear();
}

uint64_t SpanRows::hash_of(AttributeRow row) const {
    uint64_t hash = row.shape;
    for (uint32_t i = 0; i < table_.shapes[row.shape].count; ++i)
        hash = mix(hash, table_.values[row.values + i]);
    return hash;
}

bool SpanRows::equal(AttributeRow a, AttributeRow b) const {
    const auto values = table_.values.begin();
    return a.shape == b.shape &&
           std::equal(values + a.values, values + a.values + table_.shapes[a.shape].count, values + b.values);
}

uint32_t SpanRows::add_resource(const model::SpanBatch& batch, const model::SpanResource& resource) {
    SpanTable::Resource r;
    r.attributes = add_attributes(Owner::resource, batch.attributes_of(resource.attributes));
    find_texts();
    r.schema_url = texts_.add(resource.schema_url);
    const uint64_t hash = mix(hash_of(r.attributes), r.schema_url);
    const auto [begin, end] = resource_places_.equal_range(hash);
    for (auto it = begin; it != end; ++it) {
        const SpanTable::Resource& known = table_.resources[it->second];
        if (known.schema_url != r.schema_url || !equal(known.attributes, r.attributes)) continue;
        table_.values.resize(r.attributes.values);
        return it->second;
    }
    const auto place = static_cast<uint32_t>(table_.resources.size());
    table_.resources.push_back(r);
    longest_ns_.push_back(0);
    resource_places_.emplace(hash, place);
    return place;
}

uint32_t SpanRows::add_scope(const model::SpanBatch& batch, const model::SpanScope& scope, uint32_t resource) {
    SpanTable::Scope s{resource, texts_.add(scope.name), texts_.add(scope.version), texts_.add(scope.schema_url), {}};
    s.attributes = add_attributes(Owner::scope, batch.attributes_of(scope.attributes));
    find_texts();
    const uint64_t hash = mix(mix(mix(hash_of(s.attributes), s.resource), s.name), s.version);
    const auto [begin, end] = scope_places_.equal_range(hash);
    for (auto it = begin; it != end; ++it) {
        const SpanTable::Scope& known = table_.scopes[it->second];
        if (std::tuple(known.resource, known.name, known.version, known.schema_url) !=
                std::tuple(s.resource, s.name, s.version, s.schema_url) ||
            !equal(known.attributes, s.attributes))
            continue;
        table_.values.resize(s.attributes.values);
        return it->second;
    }
    const auto place = static_cast<uint32_t>(table_.scopes.size());
    table_.scopes.push_back(s);
    scope_places_.emplace(hash, place);
    return place;
}

void SpanRows::add(const model::SpanBatch& batch) {
    batch_resources_.clear();
    for (const model::SpanResource& r : batch.resources)
        batch_resources_.push_back(add_resource(batch, r));
    batch_scopes_.clear();
    for (const model::SpanScope& s : batch.scopes)
        batch_scopes_.push_back(add_scope(batch, s, batch_resources_[s.resource]));
    constexpr size_t AHEAD = 8;             // while the memory of the places comes
    constexpr size_t LOOKUPS_AT_ONCE = 64;  // so many wait for memory together
    for (size_t i = 0; i < batch.spans.size(); ++i) {
        if (i + AHEAD < batch.spans.size()) trace_places_.prefetch(batch.spans[i + AHEAD].trace_id);
        add_span(batch, batch.spans[i], batch_scopes_[batch.spans[i].scope]);
        if (lookups_.size() >= LOOKUPS_AT_ONCE) find_texts();
    }
    find_texts();
    table_.texts = texts_.all();
}

uint32_t SpanRows::trace_of(const model::Span& span) {
    auto& traces = table_.traces;
    if (latest_trace_ < traces.size() && traces[latest_trace_].id == span.trace_id) return latest_trace_;
    if (const auto known = trace_places_.find(traces, span.trace_id)) return latest_trace_ = *known;
    SpanTable::Trace& t = traces.emplace_back();
    t.id = span.trace_id;
    t.begin_ns = INT64_MAX;
    t.newest_ns = t.end_ns = INT64_MIN;
    trace_places_.add_last(traces);
    return latest_trace_ = static_cast<uint32_t>(traces.size() - 1);
}

void SpanRows::add_span(const model::SpanBatch& batch, const model::Span& span, uint32_t scope) {
    const auto place = static_cast<uint32_t>(table_.spans.size());
    SpanTable::Span s;
    s.span_id = span.span_id;
    s.parent_id = span.parent_id;
    s.start_ns = span.start_ns;
    s.end_ns = span.end_ns;
    s.next = SpanTable::NONE;
    s.scope = scope;
    s.name = texts_.add(span.name);
    s.status_message = texts_.add(span.status_message);
    s.trace_state = texts_.add(span.trace_state);
    s.flags = span.flags & ~(model::SPAN_UNFINISHED | model::SPAN_IMPORTED);
    s.dropped_attributes = span.dropped_attributes;
    s.dropped_events = span.dropped_events;
    s.dropped_links = span.dropped_links;
    s.kind = span.kind;
    s.status = span.status;
    s.attributes = add_attributes(Owner::span, batch.attributes_of(span.attributes));
    s.events = {static_cast<uint32_t>(table_.events.size()), span.events.count};
    for (const model::SpanEvent& e : batch.events_of(span)) {
        const AttributeRow attributes = add_attributes(Owner::event, batch.attributes_of(e.attributes));
        table_.events.push_back({e.time_ns, texts_.add(e.name), e.dropped_attributes, attributes});
    }
    s.links = {static_cast<uint32_t>(table_.links.size()), span.links.count};
    for (const model::SpanLink& l : batch.links_of(span)) {
        const AttributeRow attributes = add_attributes(Owner::link, batch.attributes_of(l.attributes));
        table_.links.push_back(
            {l.trace_id, l.span_id, texts_.add(l.trace_state), l.flags, l.dropped_attributes, attributes});
    }
    SpanTable::Trace& t = table_.traces[trace_of(span)];
    (t.spans == 0 ? t.first : table_.spans[t.last].next) = place;
    t.last = place;
    ++t.spans;
    t.begin_ns = std::min(t.begin_ns, s.start_ns);
    t.newest_ns = std::max(t.newest_ns, s.start_ns);
    t.end_ns = std::max({t.end_ns, s.start_ns, s.end_ns});
    int64_t& longest = longest_ns_[table_.scopes[scope].resource];
    longest = std::max(longest, duration_ns_of({s.start_ns, s.end_ns}));
    table_.spans.push_back(s);
}

}  // namespace belfry::store
