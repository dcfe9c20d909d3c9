// TraceQL metrics that the shards evaluate themselves.
#include "shard/trace_source.h"
#include "shard/wire_types.h"

namespace belfry::shard {

void fields(auto& wire, traceql::SeriesRequest& v) {
    wire(v.windows.grid, v.windows.range_ms, v.windows.reference.offset_ms, v.exemplars_max, v.by_end);
}

void fields(auto& wire, traceql::PartialRow& v) {
    wire(v.labels, v.values, v.weights, v.sketches);
}

void fields(auto& wire, traceql::Exemplars::Picked& v) {
    traceql::Exemplar& e = v.exemplar;
    wire(v.labels, e.time_ms, e.value, e.trace_id, e.span_id, e.service, e.name);
}

void fields(auto& wire, traceql::PartialSeries& v) {
    wire(v.rows, v.exemplars, v.traces);
}

// Each row is sent as a partial result of its own, so that no page has to hold them all.
Status serve_partial_series(const ReadCall& call) {
    std::string text;
    traceql::SeriesRequest request;
    TRY(call.arguments.read(text, request));
    query::Workers workers(0);  // the shards already run side by side
    query::Workspace space(call.context, workers);
    traceql::PartialSeries all =
        TRY(traceql::evaluate_partition(call.path.traces().own_source(), text, request, space));
    for (size_t leaf = 0; leaf < all.rows.size(); ++leaf) {
        for (traceql::PartialRow& row : std::exchange(all.rows[leaf], {})) {
            traceql::PartialSeries one;
            one.rows.resize(all.rows.size());
            one.rows[leaf].push_back(std::move(row));
            TRY(call.out.add(one));
        }
    }
    return call.out.add(all);
}

Status ShardedTraces::evaluate(query::Context& context,
                               const std::string& text,
                               const traceql::SeriesRequest& request,
                               const std::function<Status(const traceql::PartialSeries&)>& merge) const {
    for (const auto& stream : TRY(reader_.open(context, ReadKind::partial_series, to_wire(text, request)))) {
        for (traceql::PartialSeries partial; TRY(stream->next(partial));)
            TRY(merge(partial));
        TRY(context.charge_spans(stream->usage().samples));
    }
    return {};
}

}  // namespace belfry::shard
