#include "shard/trace_source.h"

#include "shard/ordered_merge.h"
#include "shard/record.h"
#include "shard/wire_types.h"

#include <map>
#include <set>

namespace belfry::shard {

void fields(auto& wire, std::pair<std::string_view, std::string_view>& v) {
    wire(v.first, v.second);
}

void fields(auto& wire, codec::BlobRecord& v) {
    wire(v.tenant, v.key, v.metadata, v.trace_id, v.span_id, v.time_ms, v.content_bytes, v.stored_content,
         v.compressed);
}

/// A store's answer to the lookup of a key.
struct BlobLookup {
    codec::BlobRecord blob;  // without a key if there is none
    int64_t evicted_before_ms = INT64_MIN;

    /// Whether a version from before sharding is outdated, or its replacement may have been evicted.
    [[nodiscard]] bool hides(const codec::BlobRecord& earlier) const {
        return !blob.key.empty() || earlier.time_ms < evicted_before_ms;
    }
};

void fields(auto& wire, BlobLookup& v) {
    wire(v.blob, v.evicted_before_ms);
}

namespace {

bool has_valid_rows(const model::SpanBatch& batch) {
    const auto fits = [](model::Rows rows, const auto& list) {
        return uint64_t{rows.begin} + rows.count <= list.size();
    };
    const auto has_attributes = [&](const auto& item) { return fits(item.attributes, batch.attributes); };
    const auto is_valid_scope = [&](const model::SpanScope& scope) {
        return has_attributes(scope) && scope.resource < batch.resources.size();
    };
    const auto is_valid_span = [&](const model::Span& span) {
        return has_attributes(span) && span.scope < batch.scopes.size() && fits(span.events, batch.events) &&
               fits(span.links, batch.links);
    };
    return std::ranges::all_of(batch.resources, has_attributes) && std::ranges::all_of(batch.events, has_attributes) &&
           std::ranges::all_of(batch.links, has_attributes) && std::ranges::all_of(batch.scopes, is_valid_scope) &&
           std::ranges::all_of(batch.spans, is_valid_span);
}

struct TraceCursor {
    ShardStream* stream = nullptr;
    model::SpanBatch batch;
    int64_t last_start_ns = 0;  // the stores order traces by it

    Result<bool> advance() {
        if (!TRY(stream->next(batch))) return false;
        if (!has_valid_rows(batch)) return WireReader::malformed();
        last_start_ns = INT64_MIN;
        for (const model::Span& span : batch.spans)
            last_start_ns = std::max(last_start_ns, span.start_ns);
        return true;
    }
};

/// Adds the spans of `more` that `trace` lacks.
void join_trace_parts(model::SpanBatch& trace, const model::SpanBatch& more) {
    const auto size_of = [](const auto& list) { return static_cast<uint32_t>(list.size()); };
    const uint32_t attribute_count = size_of(trace.attributes);
    const auto append = [&](auto& list, const auto& item) -> auto& {
        list.emplace_back(item).attributes.begin += attribute_count;
        return list.back();
    };
    std::set<std::pair<model::SpanId, model::SpanKind>> known;
    for (const model::Span& span : trace.spans)
        known.emplace(span.span_id, span.kind);
    for (const model::Span& span : more.spans) {
        if (known.contains({span.span_id, span.kind})) continue;
        model::Span& added = append(trace.spans, span);
        added.scope += size_of(trace.scopes);
        added.events.begin += size_of(trace.events);
        added.links.begin += size_of(trace.links);
    }
    for (const model::SpanScope& scope : more.scopes)
        append(trace.scopes, scope).resource += size_of(trace.resources);
    for (const model::SpanResource& resource : more.resources)
        append(trace.resources, resource);
    for (const model::SpanEvent& event : more.events)
        append(trace.events, event);
    for (const model::SpanLink& link : more.links)
        append(trace.links, link);
    trace.attributes.insert(trace.attributes.end(), more.attributes.begin(), more.attributes.end());
    std::ranges::stable_sort(trace.spans, {}, &model::Span::start_ns);
}

std::string name_arguments(model::AttributeScope scope, std::string_view name, int64_t from_ns, int64_t to_ns) {
    return to_wire(scope, name, from_ns, to_ns);
}

Result<std::vector<query::TraceSource::Seen>> read_names(const ReadCall& call, const query::TraceSource& source) {
    auto scope = model::AttributeScope::any;
    std::string_view name;
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    TRY(call.arguments.read(scope, name, from_ns, to_ns));
    if (call.kind == ReadKind::trace_services) return source.services(call.context, from_ns, to_ns);
    if (call.kind == ReadKind::trace_operations) return source.operations(call.context, name, from_ns, to_ns);
    if (call.kind == ReadKind::trace_keys) return source.keys(call.context, scope, from_ns, to_ns);
    return source.values(call.context, scope, name, from_ns, to_ns);
}

Status serve_blobs(const ReadCall& call) {
    const query::BlobSource source = query::blob_source_of(call.path.blobs().store(), [] {});
    const auto send = [&](const codec::BlobRecord& blob) { return call.out.add(blob); };
    std::string_view key;
    model::TraceId id{};
    TRY(call.arguments.read(key, id));
    if (call.kind == ReadKind::trace_blobs) return source.of_trace(call.context, id, send);
    Status found = source.find(call.context, key, [&](const auto& blob) { return call.out.add(BlobLookup{blob}); });
    if (found.ok() || found.error().code != Code::not_found) return found;
    if (!call.path.blobs().has_evicted()) return {};
    return call.out.add(BlobLookup{.evicted_before_ms = call.path.blobs().store_status().oldest_ms});
}

/// The data from before sharding, and then the key's shard.
Result<ShardStreams> open_blob(const ShardReader& reader, query::Context& context, std::string_view key) {
    const uint32_t shard = shard_of_key(context.tenant(), key, reader.shard_count);
    return reader.open(context, ReadKind::blob, to_wire(key, model::TraceId{}), shard);
}

Result<BlobLookup> read_blob_lookup(ShardStream& stream) {
    BlobLookup out;
    (void)TRY(stream.next(out));
    return out;
}

Result<bool> is_hidden_by_its_shard(const ShardReader& reader,
                                    query::Context& context,
                                    const codec::BlobRecord& earlier) {
    const ShardStreams streams = TRY(open_blob(reader, context, earlier.key));
    return TRY(read_blob_lookup(*streams.back())).hides(earlier);
}

}  // namespace

Status serve_trace_read(const ReadCall& call) {
    if (call.kind >= ReadKind::blob) return serve_blobs(call);
    if (call.kind == ReadKind::partial_series) return serve_partial_series(call);
    const query::TraceSource& source = call.path.traces().own_source();
    if (call.kind >= ReadKind::trace_services) return call.out.add_each(TRY(read_names(call, source)));
    Status sent;
    const auto send = [&](const model::SpanBatch& batch) {
        if (!batch.spans.empty()) sent = call.out.add(batch);
        return sent.ok();
    };
    if (call.kind == ReadKind::trace) {
        model::TraceId id{};
        TRY(call.arguments.read(id));
        TRY(source.find(call.context, id, send));
    } else {
        model::TraceScan scan;
        std::string text;
        TRY(call.arguments.read(scan, text));
        TRY(text.empty() ? source.scan(call.context, scan, send)
                         : traceql::filter_partition(source, text, scan, call.context, send));
    }
    return sent;
}

Status ShardedTraces::find(query::Context& context, const model::TraceId& id, const Visit& visit) const {
    const uint32_t shard = shard_of_trace(context.tenant(), id, reader_.shard_count);
    const ShardStreams streams = TRY(reader_.open(context, ReadKind::trace, to_wire(id), shard));
    model::SpanBatch trace;
    for (auto stream = streams.rbegin(); stream != streams.rend(); ++stream)
        if (TraceCursor part{stream->get()}; TRY(part.advance())) join_trace_parts(trace, part.batch);
    TRY(context.charge_spans(trace.spans.size()));
    visit(trace);
    return {};
}

Status ShardedTraces::scan(query::Context& context, const model::TraceScan& spans, const VisitNext& visit) const {
    return filter(context, "", spans, visit);
}

Status ShardedTraces::filter(query::Context& context,
                             const std::string& text,
                             const model::TraceScan& spans,
                             const VisitNext& visit) const {
    const ShardStreams streams = TRY(reader_.open(context, ReadKind::traces, to_wire(spans, text)));
    std::vector<TraceCursor> cursors;
    for (const auto& stream : streams)
        cursors.push_back({stream.get()});
    std::function<bool(const TraceCursor&, const TraceCursor&)> precedes;
    if (spans.whole_traces)
        precedes = [](const TraceCursor& a, const TraceCursor& b) { return a.last_start_ns > b.last_start_ns; };
    return merge_cursors<TraceCursor>(cursors, precedes, [&](const TraceCursor& cursor) -> Result<bool> {
        TRY(context.charge_spans(cursor.batch.spans.size()));
        return visit(cursor.batch);
    });
}

Result<std::vector<ShardedTraces::Seen>> ShardedTraces::names(query::Context& context,
                                                              ReadKind kind,
                                                              const std::string& arguments) const {
    std::map<std::string, uint64_t> counts;
    for (const Seen& seen : TRY(reader_.collect<Seen>(context, kind, arguments)))
        counts[seen.name] += seen.spans;
    std::vector<Seen> out;
    out.reserve(counts.size());
    for (const auto& [name, spans] : counts)
        out.push_back({name, spans});
    std::ranges::stable_sort(out, std::greater<>(), &Seen::spans);
    return out;
}

Result<std::vector<ShardedTraces::Seen>> ShardedTraces::services(query::Context& context,
                                                                 int64_t from_ns,
                                                                 int64_t to_ns) const {
    return names(context, ReadKind::trace_services, name_arguments({}, "", from_ns, to_ns));
}

Result<std::vector<ShardedTraces::Seen>> ShardedTraces::operations(query::Context& context,
                                                                   std::string_view service,
                                                                   int64_t from_ns,
                                                                   int64_t to_ns) const {
    return names(context, ReadKind::trace_operations, name_arguments({}, service, from_ns, to_ns));
}

Result<std::vector<ShardedTraces::Seen>> ShardedTraces::keys(query::Context& context,
                                                             model::AttributeScope scope,
                                                             int64_t from_ns,
                                                             int64_t to_ns) const {
    return names(context, ReadKind::trace_keys, name_arguments(scope, "", from_ns, to_ns));
}

Result<std::vector<ShardedTraces::Seen>> ShardedTraces::values(
    query::Context& context, model::AttributeScope scope, std::string_view key, int64_t from_ns, int64_t to_ns) const {
    return names(context, ReadKind::trace_values, name_arguments(scope, key, from_ns, to_ns));
}

query::BlobSource ShardedTraces::blobs() const {
    using VisitBlob = query::BlobSource::Visit;
    query::BlobSource out;
    out.find = [this](query::Context& context, std::string_view key, const VisitBlob& visit) -> Status {
        const ShardStreams streams = TRY(open_blob(reader_, context, key));
        const BlobLookup shard = TRY(read_blob_lookup(*streams.back()));
        if (!shard.blob.key.empty()) return visit(shard.blob);
        const codec::BlobRecord earlier = TRY(read_blob_lookup(*streams.front())).blob;
        if (!earlier.key.empty() && !shard.hides(earlier)) return visit(earlier);
        return make_error(Code::not_found, "blob {} not found", key);
    };
    out.of_trace = [this](query::Context& context, const model::TraceId& id, const VisitBlob& visit) -> Status {
        const ShardStreams streams = TRY(reader_.open(context, ReadKind::trace_blobs, to_wire(std::string_view(), id)));
        std::set<std::string> keys;
        for (auto stream = streams.rbegin(); stream != streams.rend(); ++stream)
            for (codec::BlobRecord blob; TRY((*stream)->next(blob));) {
                // A shard's version replaces an earlier one, also if it belongs to another trace.
                if (!keys.emplace(blob.key).second) continue;
                if (*stream != streams.front() || !TRY(is_hidden_by_its_shard(reader_, context, blob)))
                    TRY(visit(blob));
            }
        return {};
    };
    return out;
}

}  // namespace belfry::shard
