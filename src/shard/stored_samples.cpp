#include "shard/stored_samples.h"

#include "model/shard_label.h"
#include "query/metric_store_source.h"
#include "shard/series_part.h"

#include <algorithm>
#include <map>

namespace belfry::shard {
namespace {

/// Looks up series with one selection per metric and shard. One per series would take quadratic time.
class StoredTimes {
  public:
    /// The references outlive this.
    StoredTimes(const store::MetricStore& store, query::Context& context, model::TimeRange range)
        : source_(store), context_(context), range_(range) {}

    /// Ascending. `labels` outlive this.
    Result<std::vector<int64_t>> of(model::LabelsView labels) {
        std::unique_ptr<query::SeriesSet>& set = sets_[{labels.metric_name(), labels.get(model::SHARD_LABEL)}];
        if (!set) {
            model::Matchers matchers;
            for (const std::string_view name : {model::METRIC_NAME, model::SHARD_LABEL})
                matchers.push_back(TRY(
                    model::Matcher::make(model::Matcher::Op::equal, std::string(name), std::string(labels.get(name)))));
            set = TRY(source_.select(context_, matchers, range_));
        }
        return TRY(read_series(*set, labels, range_, context_)).times_ms;
    }

  private:
    const query::MetricStoreSource source_;
    query::Context& context_;
    const model::TimeRange range_;
    std::map<std::pair<std::string_view, std::string_view>, std::unique_ptr<query::SeriesSet>> sets_;
};

}  // namespace

Result<model::SampleColumns> read_series(const query::SeriesSet& stored,
                                         model::LabelsView labels,
                                         model::TimeRange range,
                                         query::Context& context) {
    const auto all = stored.series();
    const auto found = std::ranges::lower_bound(all, labels, has_lower_labels, &query::SelectedSeries::labels);
    model::SampleColumns out;
    if (found != all.end() && found->labels == labels)
        TRY(stored.read(static_cast<size_t>(found - all.begin()), range, out, context));
    return out;
}

Result<ingest::WireBatch> without_stored_samples(const ingest::WireBatch& batch,
                                                 const store::MetricStore& store,
                                                 const Clock& clock) {
    ingest::WireBatch out{.decoder = batch.decoder, .tenant = batch.tenant};
    if (batch.samples.empty()) return out;
    const auto [first, last] = std::ranges::minmax(batch.samples, {}, &model::Sample::time_ms);
    query::Context context(batch.tenant, {}, clock);
    StoredTimes stored_times(store, context, {first.time_ms, last.time_ms + 1});
    for (size_t series = 0; series < batch.series.size(); ++series) {
        const size_t begin = batch.samples_begin(series);
        const size_t end = batch.series[series].samples_end;
        if (begin == end) continue;
        const std::vector<int64_t> stored = TRY(stored_times.of(model::LabelsView(batch.series[series].wire)));
        out.add_series(batch.series[series].wire);
        for (size_t row = begin; row < end; ++row)
            if (!std::ranges::binary_search(stored, batch.samples[row].time_ms) &&
                !std::ranges::binary_search(batch.histogram_rows, row))
                out.add_sample(batch.samples[row].time_ms, batch.samples[row].value);
        if (out.series.back().samples_end == out.samples_begin(out.series.size() - 1)) out.series.pop_back();
    }
    return out;
}

}  // namespace belfry::shard
