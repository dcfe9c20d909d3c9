#pragma once

#include "model/metric_batch.h"
#include "model/sample_record.h"
#include "query/exemplar_source.h"
#include "query/log_source.h"
#include "query/metric_source.h"
#include "query/trace_source.h"
#include "query/vector/grid.h"
#include "shard/wire.h"

// The fields of the model's and the query kernel's types that travel between nodes.

namespace belfry::shard {

void fields(auto& wire, model::TimeRange& v) {
    wire(v.from_ms, v.to_ms);
}
void fields(auto& wire, model::MetricDeletion& v) {
    wire(v.tenant, v.matchers, v.range);
}
void fields(auto& wire, model::CoarseSamples& v) {
    wire(v.until_ms, v.span_ms);
}
void fields(auto& wire, model::SampleColumns& v) {
    wire(v.times_ms, v.values, v.histograms, v.start_times_ms);
}
[[nodiscard]] inline bool has_equal_columns(const model::SampleColumns& v) {
    const auto fits = [&](size_t size) { return size == 0 || size == v.size(); };
    return v.values.size() == v.size() && fits(v.histograms.size()) && fits(v.start_times_ms.size());
}
void fields(auto& wire, model::Exemplar& v) {
    wire(v.time_ms, v.value, v.labels);
}
void fields(auto& wire, query::SeriesExemplars& v) {
    wire(v.series, v.exemplars);
}
void fields(auto& wire, query::Grid& v) {
    wire(v.start_ms, v.step_ms, v.count);
}
void fields(auto& wire, query::LabelQuery& v) {
    wire(v.range, v.selectors, v.limit);
}

void fields(auto& wire, model::Label& v) {
    wire(v.name, v.value);
}
void fields(auto& wire, model::LogScan::Field& v) {
    wire(v.name, v.value);
}
/// Without its predicate, which the querying node applies.
void fields(auto& wire, model::LogScan& v) {
    wire(v.from_ns, v.to_ns, v.streams, v.contained, v.contained_in_any_case, v.fields, v.levels, v.with_text_bytes,
         v.with_levels);
}
void fields(auto& wire, query::LogVolume& v) {
    wire(v.stream, v.lines, v.bytes, v.blocks);
}

void fields(auto& wire, model::AttributeValue& v) {
    wire(v.kind);
    if (v.kind == model::ValueKind::boolean)
        wire(v.boolean);
    else if (v.kind == model::ValueKind::integer)
        wire(v.integer);
    else if (v.kind == model::ValueKind::real)
        wire(v.real);
    else
        wire(v.text);
}
void fields(auto& wire, model::Attribute& v) {
    wire(v.key, v.value);
}
void fields(auto& wire, model::Rows& v) {
    wire(v.begin, v.count);
}
void fields(auto& wire, model::SpanResource& v) {
    wire(v.attributes, v.schema_url);
}
void fields(auto& wire, model::SpanScope& v) {
    wire(v.resource, v.name, v.version, v.schema_url, v.attributes);
}
void fields(auto& wire, model::SpanEvent& v) {
    wire(v.time_ns, v.name, v.attributes, v.dropped_attributes);
}
void fields(auto& wire, model::SpanLink& v) {
    wire(v.trace_id, v.span_id, v.trace_state, v.attributes, v.flags, v.dropped_attributes);
}
void fields(auto& wire, model::Span& v) {
    wire(v.trace_id, v.span_id, v.parent_id, v.kind, v.status, v.flags, v.scope, v.start_ns, v.end_ns, v.name,
         v.trace_state, v.status_message, v.attributes, v.events, v.links, v.dropped_attributes, v.dropped_events,
         v.dropped_links);
}
void fields(auto& wire, model::SpanBatch& v) {
    wire(v.resources, v.scopes, v.spans, v.attributes, v.events, v.links);
}
void fields(auto& wire, model::SpanCondition& v) {
    wire(v.field, v.scope, v.key, v.op, v.value);
}
void fields(auto& wire, model::TraceScan& v) {
    wire(v.from_ns, v.to_ns, v.conditions, v.needs.ids, v.needs.events, v.needs.keys, v.whole_traces,
         v.one_span_meets_all);
}
void fields(auto& wire, query::TraceSource::Seen& v) {
    wire(v.name, v.spans);
}

}  // namespace belfry::shard
