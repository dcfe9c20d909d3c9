// Spans of a block straight from its columns, for those who do not ask for traces.
#include "store/trace/block_reader.h"

namespace belfry::store {
namespace {

/// So many stay in the processor's cache until the reader has seen them.
constexpr size_t BATCH_SPANS = 1'024;

}  // namespace

Result<SpanBlockReader::Marks> SpanBlockReader::matching_spans(const model::TraceScan& scan,
                                                               const IsLeftOut& is_left_out) {
    const Words traces = TRY(traces_of_spans());
    Marks out(head_.counts.spans, 1);
    if (is_limited(scan)) TRY(mark_range(scan, out));
    Marks meeting;
    for (const model::SpanCondition& condition : scan.conditions) {
        meeting.assign(out.size(), 0);
        TRY(mark(condition, meeting));
        for (size_t i = 0; i < out.size(); ++i)
            out[i] &= meeting[i];
    }
    if (!is_left_out) return out;
    const std::string_view ids = TRY(read_bytes(Stream::trace_id, head_.counts.traces * sizeof(model::TraceId)));
    Marks left_out(head_.counts.traces);
    for (size_t i = 0; i < left_out.size(); ++i) {
        model::TraceId id;
        std::memcpy(id.data(), ids.data() + i * id.size(), id.size());
        left_out[i] = is_left_out(id) ? 1 : 0;
    }
    for (size_t i = 0; i < out.size(); ++i)
        if (left_out[traces[i]] != 0) out[i] = 0;
    return out;
}

void SpanBlockReader::add_attributes(AttributeWalk& walk, size_t row, model::Rows& out) {
    out.begin = static_cast<uint32_t>(batch_.attributes.size());
    walk.read(row, [&](uint32_t column, uint64_t value) {
        batch_.attributes.push_back({texts_[columns_[column].key], value_of(columns_[column].kind, value, texts_)});
    });
    out.count = static_cast<uint32_t>(batch_.attributes.size()) - out.begin;
}

// Resources and scopes stand in every batch of the block alike.
Status SpanBlockReader::begin_batch(const Marks& columns) {
    const BlockCounts& n = head_.counts;
    batch_.clear();
    AttributeWalk of_resources = TRY(walk_of(Owner::resource, columns));
    const Words schemas = TRY(read(Stream::resource_schema_url, n.resources, Form::texts));
    for (size_t i = 0; i < n.resources; ++i) {
        model::SpanResource resource{.attributes = {}, .schema_url = texts_[schemas[i]]};
        add_attributes(of_resources, i, resource.attributes);
        batch_.resources.push_back(resource);
    }
    AttributeWalk of_scopes = TRY(walk_of(Owner::scope, columns));
    const Words resources = TRY(read_places(Stream::scope_resource, n.scopes, n.resources));
    const Words names = TRY(read(Stream::scope_name, n.scopes, Form::texts));
    const Words versions = TRY(read(Stream::scope_version, n.scopes, Form::texts));
    const Words scope_schemas = TRY(read(Stream::scope_schema_url, n.scopes, Form::texts));
    for (size_t i = 0; i < n.scopes; ++i) {
        model::SpanScope scope{
            static_cast<uint32_t>(resources[i]), texts_[names[i]], texts_[versions[i]], texts_[scope_schemas[i]], {}};
        add_attributes(of_scopes, i, scope.attributes);
        batch_.scopes.push_back(scope);
    }
    return {};
}

// Sets the same fields for every row of a block, so `s` can be reused without clearing it.
inline void SpanBlockReader::read_span(const SpanColumns& c, size_t row, AttributeWalk& attributes, model::Span& s) {
    std::memcpy(s.trace_id.data(), c.trace_ids.data() + c.traces[row] * s.trace_id.size(), s.trace_id.size());
    if (!c.ids.empty()) std::memcpy(s.span_id.data(), c.ids.data() + row * s.span_id.size(), s.span_id.size());
    s.scope = static_cast<uint32_t>(c.scopes[row]);
    s.start_ns = s.end_ns = static_cast<int64_t>(c.starts[row]);
    s.name = texts_[c.names[row]];
    if (attributes.rows() > 0) add_attributes(attributes, row, s.attributes);
    if (c.durations.empty()) return;  // no details are needed
    if (!c.ids.empty()) s.parent_id = c.parents[row];
    s.kind = static_cast<model::SpanKind>(c.kinds[row]);
    s.status = static_cast<model::SpanStatus>(c.statuses[row]);
    s.flags = static_cast<uint32_t>(c.flags[row]);
    s.end_ns = static_cast<int64_t>(c.starts[row] + c.durations[row]);
    s.trace_state = texts_[c.trace_states[row]];
    s.status_message = texts_[c.status_messages[row]];
    s.dropped_attributes = static_cast<uint32_t>(c.dropped_attributes[row]);
    s.dropped_events = static_cast<uint32_t>(c.dropped_events[row]);
    s.dropped_links = static_cast<uint32_t>(c.dropped_links[row]);
}

Result<bool> SpanBlockReader::visit_spans(const model::TraceScan& scan,
                                          const IsLeftOut& is_left_out,
                                          const VisitSpans& visit) {
    TRY(read_columns());
    const Marks wanted = TRY(matching_spans(scan, is_left_out));
    if (std::find(wanted.begin(), wanted.end(), 1) == wanted.end()) return true;
    model::SpanNeeds needs = scan.needs;
    needs.events = false;
    const Marks columns = needed_columns(needs);
    TRY(begin_batch(columns));
    const size_t shared_attributes = batch_.attributes.size();
    const SpanColumns c = TRY(span_columns(needs));
    AttributeWalk attributes({}, {}, {});
    for (size_t i = 0; i < columns.size() && attributes.rows() == 0; ++i)
        if (columns[i] != 0 && columns_[i].owner == Owner::span) attributes = TRY(walk_of(Owner::span, columns));
    size_t read = 0;
    size_t count = 0;  // of the spans in the batch
    for (size_t row = 0; row < wanted.size(); ++row) {
        if (wanted[row] == 0) continue;
        if (count >= BATCH_SPANS && c.traces[row] != c.traces[row - 1]) {
            batch_.spans.resize(std::exchange(count, 0));
            if (!TRY(visit(batch_))) return false;
            batch_.attributes.resize(shared_attributes);
        }
        if (read < row) attributes.skip(read, row);
        if (count == batch_.spans.size()) batch_.spans.emplace_back();
        read_span(c, row, attributes, batch_.spans[count++]);
        read = row + 1;
    }
    batch_.spans.resize(count);
    return visit(batch_);
}

}  // namespace belfry::store
