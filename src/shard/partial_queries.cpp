// PromQL aggregations that the shards evaluate themselves.
#include "query/metric_store_source.h"
#include "query/promql/engine.h"
#include "query/workers.h"
#include "shard/metric_source.h"
#include "shard/wire_types.h"

namespace belfry::shard {

void fields(auto& wire, promql::PartialQuery& v) {
    wire(v.text, v.grid, v.lookback_ms);
}

void fields(auto& wire, query::ResultSeries& v) {
    wire(v.labels, v.samples);
}

namespace {

/// Fails on any selected series, because its other samples would be in a shard.
class UnshardedSeriesProbe final : public query::MetricStoreSource {
  public:
    using MetricStoreSource::MetricStoreSource;

    [[nodiscard]] Result<std::unique_ptr<query::SeriesSet>> select_for(query::Context& context,
                                                                       const model::Matchers& matchers,
                                                                       model::TimeRange range,
                                                                       const model::SelectHints& hints) const override {
        auto selected = TRY(MetricStoreSource::select_for(context, matchers, range, hints));
        if (!selected->series().empty()) return make_error(Code::internal, "the local stores have some of the series");
        return selected;
    }
};

}  // namespace

// The first item says whether the result can be used, and has its infos. The series follow.
Status serve_partial_query(const ReadCall& call) {
    promql::PartialQuery partial;
    TRY(call.arguments.read(partial));
    const query::MetricStoreSource stored(call.path.metrics().store());
    const UnshardedSeriesProbe probe(call.path.metrics().store());
    query::Workers workers(0);  // the shards already run side by side
    const promql::Engine engine(predates_sharding(call.shard) ? static_cast<const query::MetricSource&>(probe) : stored,
                                workers);
    const query::QueryRange range{partial.grid.start_ms, partial.grid.end_ms(), partial.grid.step_ms};
    Result<promql::QueryResult> result =
        engine.run_range(partial.text, range, {.lookback_ms = partial.lookback_ms}, call.context);
    // The querying node finds an evaluation error again, and reports it with the user's own query.
    if (!result.ok() && result.error().code != Code::internal && result.error().code != Code::invalid)
        return result.take_error();
    if (!result.ok() || !result->warnings.empty()) return call.out.add(false, std::vector<std::string>());
    TRY(call.out.add(true, result->infos));
    return call.out.add_each(result->series);
}

Result<std::optional<promql::PartialResults>> ShardedMetrics::evaluate(query::Context& context,
                                                                       const promql::PartialQuery& partial) const {
    promql::PartialResults out;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::partial_query, to_wire(partial)))) {
        stream->keep_charges();
        bool is_usable = false;
        std::vector<std::string> infos;
        if (!TRY(stream->next(is_usable, infos))) continue;  // omitted from a partial response
        if (!is_usable) return std::optional<promql::PartialResults>();
        out.infos.insert(out.infos.end(), infos.begin(), infos.end());
        std::vector<query::ResultSeries>& partition = out.by_partition.emplace_back();
        for (query::ResultSeries series; TRY(stream->next(series));) {
            if (!has_equal_columns(series.samples)) return WireReader::malformed();
            partition.push_back(std::move(series));
        }
    }
    return std::optional(std::move(out));
}

}  // namespace belfry::shard
