// A block as a table of rows, whole or just some of its traces.
#include "store/trace/block_reader.h"

namespace belfry::store {
namespace {

template <size_t N>
std::array<uint8_t, N> id_at(std::string_view ids, size_t place) {
    std::array<uint8_t, N> out;
    std::memcpy(out.data(), ids.data() + place * N, N);
    return out;
}

/// Rows of an owner that are loaded: their attributes.
std::vector<AttributeRow> load_attributes(AttributeWalk& walk, size_t begin, size_t end, SpanTable& out) {
    size_t at = out.values.size();
    out.values.resize(at + walk.count(begin, end));
    std::vector<AttributeRow> rows(end - begin);
    for (size_t row = begin; row < end; ++row) {
        rows[row - begin] = {walk.shape(row), static_cast<uint32_t>(at)};
        walk.read(row, [&](uint32_t, uint64_t value) { out.values[at++] = value; });
    }
    return rows;
}

}  // namespace

Result<std::span<const model::SpanId>> SpanBlockReader::parents(Words traces, std::string_view ids) {
    const uint64_t count = head_.counts.spans;
    const Words places = TRY(read(Stream::span_parent, count));
    const auto far_count = static_cast<uint64_t>(std::count(places.begin(), places.end(), 1));
    const std::string_view far = TRY(read_bytes(Stream::span_far_parent, far_count * sizeof(model::SpanId)));
    const Words trace_spans = TRY(read(Stream::trace_spans, head_.counts.traces));
    TRY(take(count, sizeof(model::SpanId)));
    const std::span<model::SpanId> out = memory_.take<model::SpanId>(count);
    size_t first = 0;  // of the trace
    size_t next_far = 0;
    for (size_t i = 0; i < count; ++i) {
        if (i > 0 && traces[i] != traces[i - 1]) first = i;
        if (places[i] == 0)
            out[i] = {};
        else if (places[i] == 1)
            out[i] = id_at<8>(far, next_far++);
        else if (places[i] - 2 < trace_spans[traces[i]])
            out[i] = id_at<8>(ids, first + places[i] - 2);
        else
            return damaged("parent index out of range");
    }
    return std::span<const model::SpanId>(out);
}

Result<SpanBlockReader::Words> SpanBlockReader::begins_of(Stream counts, uint64_t all) {
    const Words of_spans = TRY(read(counts, head_.counts.spans));
    TRY(take(of_spans.size() + 1, 8));
    const std::span<uint64_t> out = memory_.take<uint64_t>(of_spans.size() + 1);
    uint64_t at = 0;
    for (size_t i = 0; i < of_spans.size(); ++i) {
        out[i] = at;
        if (of_spans[i] > all - at) return damaged("invalid span events or links");
        at += of_spans[i];
    }
    out[of_spans.size()] = at;
    return Words(out);
}

Result<SpanBlockReader::SpanColumns> SpanBlockReader::span_columns(const model::SpanNeeds& needs) {
    const BlockCounts& n = head_.counts;
    SpanColumns c;
    c.trace_ids = TRY(read_bytes(Stream::trace_id, n.traces * sizeof(model::TraceId)));
    c.traces = TRY(traces_of_spans());
    c.starts = TRY(starts());
    c.names = TRY(read(Stream::span_name, n.spans, Form::texts));
    c.scopes = TRY(read_places(Stream::span_scope, n.spans, n.scopes));
    if (needs.ids) c.ids = TRY(read_bytes(Stream::span_id, n.spans * sizeof(model::SpanId)));
    if (!needs.details) return c;
    c.durations = TRY(read(Stream::span_duration, n.spans));
    c.kinds = TRY(read(Stream::span_kind, n.spans));
    c.statuses = TRY(read(Stream::span_status, n.spans));
    c.status_messages = TRY(read(Stream::span_status_message, n.spans, Form::texts));
    c.trace_states = TRY(read(Stream::span_trace_state, n.spans, Form::texts));
    c.flags = TRY(read(Stream::span_flags, n.spans));
    c.dropped_attributes = TRY(read(Stream::span_dropped_attributes, n.spans));
    c.dropped_events = TRY(read(Stream::span_dropped_events, n.spans));
    c.dropped_links = TRY(read(Stream::span_dropped_links, n.spans));
    if (needs.ids) c.parents = TRY(parents(c.traces, c.ids));
    if (needs.events) {
        c.events = TRY(begins_of(Stream::span_events, n.events));
        c.links = TRY(begins_of(Stream::span_links, n.links));
    }
    return c;
}

Status SpanBlockReader::load_scopes(const Marks& columns, SpanTable& out) {
    const BlockCounts& n = head_.counts;
    AttributeWalk of_resources = TRY(walk_of(Owner::resource, columns));
    const Words schemas = TRY(read(Stream::resource_schema_url, n.resources, Form::texts));
    std::vector<AttributeRow> rows = load_attributes(of_resources, 0, n.resources, out);
    for (size_t i = 0; i < n.resources; ++i)
        out.resources.push_back({rows[i], static_cast<uint32_t>(schemas[i])});

    AttributeWalk of_scopes = TRY(walk_of(Owner::scope, columns));
    const Words resources = TRY(read_places(Stream::scope_resource, n.scopes, n.resources));
    const Words names = TRY(read(Stream::scope_name, n.scopes, Form::texts));
    const Words versions = TRY(read(Stream::scope_version, n.scopes, Form::texts));
    const Words scope_schemas = TRY(read(Stream::scope_schema_url, n.scopes, Form::texts));
    rows = load_attributes(of_scopes, 0, n.scopes, out);
    for (size_t i = 0; i < n.scopes; ++i)
        out.scopes.push_back({static_cast<uint32_t>(resources[i]), static_cast<uint32_t>(names[i]),
                              static_cast<uint32_t>(versions[i]), static_cast<uint32_t>(scope_schemas[i]), rows[i]});
    return {};
}

Status SpanBlockReader::load_events(const Marks& columns,
                                    const std::vector<Range>& ranges,
                                    Words begins,
                                    SpanTable& out) {
    const uint64_t count = head_.counts.events;
    AttributeWalk walk = TRY(walk_of(Owner::event, columns));
    const Words times = TRY(read(Stream::event_time, count));
    const Words names = TRY(read(Stream::event_name, count, Form::texts));
    const Words dropped = TRY(read(Stream::event_dropped_attributes, count));
    size_t at = 0;
    for (const Range range : ranges) {
        const size_t begin = begins[range.begin];
        const size_t end = begins[range.end];
        walk.skip(at, begin);
        const std::vector<AttributeRow> rows = load_attributes(walk, begin, end, out);
        for (size_t i = begin; i < end; ++i)
            out.events.push_back({static_cast<int64_t>(times[i]), static_cast<uint32_t>(names[i]),
                                  static_cast<uint32_t>(dropped[i]), rows[i - begin]});
        at = end;
    }
    return {};
}

Status SpanBlockReader::load_links(const Marks& columns,
                                   const std::vector<Range>& ranges,
                                   Words begins,
                                   SpanTable& out) {
    const uint64_t count = head_.counts.links;
    AttributeWalk walk = TRY(walk_of(Owner::link, columns));
    const std::string_view traces = TRY(read_bytes(Stream::link_trace_id, count * sizeof(model::TraceId)));
    const std::string_view spans = TRY(read_bytes(Stream::link_span_id, count * sizeof(model::SpanId)));
    const Words states = TRY(read(Stream::link_trace_state, count, Form::texts));
    const Words flags = TRY(read(Stream::link_flags, count));
    const Words dropped = TRY(read(Stream::link_dropped_attributes, count));
    size_t at = 0;
    for (const Range range : ranges) {
        const size_t begin = begins[range.begin];
        const size_t end = begins[range.end];
        walk.skip(at, begin);
        const std::vector<AttributeRow> rows = load_attributes(walk, begin, end, out);
        for (size_t i = begin; i < end; ++i)
            out.links.push_back({id_at<16>(traces, i), id_at<8>(spans, i), static_cast<uint32_t>(states[i]),
                                 static_cast<uint32_t>(flags[i]), static_cast<uint32_t>(dropped[i]), rows[i - begin]});
        at = end;
    }
    return {};
}

// Attributes, events and links are already there, those of a span behind those of the span before.
void SpanBlockReader::load_spans(const SpanColumns& c, Range range, SpanTable& out) {
    uint32_t event = 0;
    uint32_t link = 0;
    if (!out.spans.empty()) {
        event = out.spans.back().events.begin + out.spans.back().events.count;
        link = out.spans.back().links.begin + out.spans.back().links.count;
    }
    auto place = static_cast<uint32_t>(out.spans.size());
    out.spans.resize(place + range.end - range.begin);
    for (size_t i = range.begin; i < range.end; ++i, ++place) {
        SpanTable::Span& s = out.spans[place];
        s.start_ns = static_cast<int64_t>(c.starts[i]);
        s.end_ns = static_cast<int64_t>(c.starts[i] + c.durations[i]);
        const int64_t end_ns = std::max(s.start_ns, s.end_ns);
        if (i == range.begin || c.traces[i] != c.traces[i - 1]) {
            SpanTable::Trace& t = out.traces.emplace_back();
            t.id = id_at<16>(c.trace_ids, c.traces[i]);
            t.first = place;
            t.begin_ns = t.newest_ns = s.start_ns;
            t.end_ns = end_ns;
        }
        SpanTable::Trace& t = out.traces.back();
        ++t.spans;
        t.last = place;
        t.begin_ns = std::min(t.begin_ns, s.start_ns);
        t.newest_ns = std::max(t.newest_ns, s.start_ns);
        t.end_ns = std::max(t.end_ns, end_ns);
        s.next = i + 1 < range.end && c.traces[i + 1] == c.traces[i] ? place + 1 : SpanTable::NONE;
        if (!c.ids.empty()) {
            s.span_id = id_at<8>(c.ids, i);
            s.parent_id = c.parents[i];
        }
        s.name = static_cast<uint32_t>(c.names[i]);
        s.kind = static_cast<model::SpanKind>(c.kinds[i]);
        s.status = static_cast<model::SpanStatus>(c.statuses[i]);
        s.status_message = static_cast<uint32_t>(c.status_messages[i]);
        s.trace_state = static_cast<uint32_t>(c.trace_states[i]);
        s.flags = static_cast<uint32_t>(c.flags[i]);
        s.scope = static_cast<uint32_t>(c.scopes[i]);
        s.dropped_attributes = static_cast<uint32_t>(c.dropped_attributes[i]);
        s.dropped_events = static_cast<uint32_t>(c.dropped_events[i]);
        s.dropped_links = static_cast<uint32_t>(c.dropped_links[i]);
        if (c.events.empty()) continue;
        s.events = {event, static_cast<uint32_t>(c.events[i + 1] - c.events[i])};
        s.links = {link, static_cast<uint32_t>(c.links[i + 1] - c.links[i])};
        event += s.events.count;
        link += s.links.count;
        for (uint32_t k = s.events.begin; k < event; ++k) {
            int64_t& time_ns = out.events[k].time_ns;
            time_ns = static_cast<int64_t>(static_cast<uint64_t>(time_ns) + c.starts[i]);
        }
    }
}

Status SpanBlockReader::load(SpanTable& out, const model::SpanNeeds& needs, const Marks* wanted) {
    INVARIANT(needs.details, "a table has all fields of its spans");
    out.clear();
    TRY(read_columns());
    const Marks columns = needed_columns(needs);
    for (const Column& c : columns_)
        out.columns.push_back({c.owner, c.kind, static_cast<uint32_t>(c.key)});
    out.shapes.clear();
    for (const auto& shape : shapes_) {
        const auto begin = static_cast<uint32_t>(out.shape_columns.size());
        for (const uint32_t column : shape)
            if (columns[column] != 0) out.shape_columns.push_back(column);
        out.shapes.push_back({begin, static_cast<uint32_t>(out.shape_columns.size()) - begin});
    }
    TRY(load_scopes(columns, out));

    const SpanColumns c = TRY(span_columns(needs));
    AttributeWalk walk = TRY(walk_of(Owner::span, columns));
    std::vector<Range> ranges;  // of the spans that are wanted
    for (size_t i = 0; i < head_.counts.spans; ++i) {
        if (wanted != nullptr && (*wanted)[c.traces[i]] == 0) continue;
        if (ranges.empty() || ranges.back().end != i) ranges.push_back({i, i});
        ranges.back().end = i + 1;
    }
    if (needs.events) {
        TRY(load_events(columns, ranges, c.events, out));
        TRY(load_links(columns, ranges, c.links, out));
    }
    size_t at = 0;
    for (const Range range : ranges) {
        TRY(take(range.end - range.begin, sizeof(SpanTable::Span) + sizeof(SpanTable::Trace)));
        walk.skip(at, range.begin);
        at = range.end;
        const std::vector<AttributeRow> rows = load_attributes(walk, range.begin, range.end, out);
        const size_t first = out.spans.size();
        load_spans(c, range, out);
        for (size_t i = 0; i < rows.size(); ++i)
            out.spans[first + i].attributes = rows[i];
    }
    if (out.values.size() > UINT32_MAX) return damaged("too many attributes");
    out.texts = texts_;
    return {};
}

}  // namespace belfry::store
