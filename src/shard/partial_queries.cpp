// PromQL aggregations that the shards evaluate themselves.
#include "query/metric_store_source.h"
#include "shard/metric_source.h"
#include "shard/wire_types.h"

namespace belfry::shard {

void fields(auto& wire, promql::PartialQuery& v) {
    wire(v.text, v.grid, v.lookback_ms);
}

void fields(auto& wire, promql::PartialRow& v) {
    wire(v.labels, v.drop_name, v.values, v.histograms, v.counts);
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
        if (selects_all_shards(matchers)) return make_error(Code::internal, "merged series span the shards");
        auto selected = TRY(MetricStoreSource::select_for(context, matchers, range, hints));
        if (!selected->series().empty()) return make_error(Code::internal, "the local stores have some of the series");
        return selected;
    }
};

}  // namespace

// The first item says whether the result can be used, and has its infos. The rows follow.
Status serve_partial_query(const ReadCall& call) {
    promql::PartialQuery partial;
    TRY(call.arguments.read(partial));
    const query::MetricStoreSource stored(call.path.metrics().store());
    const UnshardedSeriesProbe probe(call.path.metrics().store());
    const auto& source = predates_sharding(call.shard) ? static_cast<const query::MetricSource&>(probe) : stored;
    const promql::PartialSink sink{[&](const std::vector<std::string>& infos) { return call.out.add(true, infos); },
                                   [&](const promql::PartialRow& row) { return call.out.add(row); }};
    if (TRY(promql::evaluate_partition(source, partial, call.context, sink))) return {};
    return call.out.add(false, std::vector<std::string>());
}

Result<bool> ShardedMetrics::evaluate(query::Context& context,
                                      const promql::PartialQuery& partial,
                                      const promql::PartialSink& sink) const {
    ReadUsage usage;  // charged last, because a fallback reads the samples again
    for (const auto& stream : TRY(reader_.open(context, ReadKind::partial_query, to_wire(partial)))) {
        bool is_usable = false;
        std::vector<std::string> infos;
        if (!TRY(stream->next(is_usable, infos))) continue;  // omitted from a partial response
        if (!is_usable) return false;
        TRY(sink.add_infos(infos));
        for (promql::PartialRow row; TRY(stream->next(row));)
            TRY(sink.add_row(std::exchange(row, {})));
        usage.series += stream->usage().series;
        usage.samples += stream->usage().samples;
    }
    TRY(context.charge_series(usage.series));
    TRY(context.charge_samples(usage.samples));
    return true;
}

}  // namespace belfry::shard
