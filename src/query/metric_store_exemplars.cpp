#include "query/metric_store_exemplars.h"

#include "query/store_reads.h"

namespace belfry::query {

Result<std::vector<SeriesExemplars>> MetricStoreExemplars::query(Context& context,
                                                                 const model::Matchers& matchers,
                                                                 model::TimeRange range) const {
    TRY(context.check());
    catch_up_();
    auto found =
        TRY(store_.exemplars(context.tenant(), matchers, range, context.limits().series_max, read_context(context)));
    TRY(context.charge_series(found.size()));
    std::vector<SeriesExemplars> out;
    out.reserve(found.size());
    for (store::SeriesExemplars& series : found) {
        TRY(context.charge_samples(series.exemplars.size()));
        constexpr uint64_t EXEMPLAR_BYTES = 400;  // with its labels, and as text in the response
        TRY(context.charge_memory(series.exemplars.size() * EXEMPLAR_BYTES));
        out.push_back({std::move(series.series), std::move(series.exemplars)});
    }
    return out;
}

}  // namespace belfry::query
