#include "shard/stored_samples.h"

#include "model/shard_label.h"

#include <algorithm>
#include <map>

namespace belfry::shard {
namespace {

/// Looks up series with one selection per metric and shard. One per series would take quadratic time.
class StoredTimes {
  public:
    /// The references outlive this.
    StoredTimes(const query::MetricSource& source, query::Context& context, model::TimeRange range)
        : source_(source), context_(context), range_(range) {}

    /// Ascending. `labels` outlive this.
    Result<std::vector<int64_t>> of(model::LabelsView labels) {
        std::optional<IndexedSeries>& set = sets_[{labels.metric_name(), labels.get(model::SHARD_LABEL)}];
        if (!set) {
            model::Matchers matchers;
            for (const std::string_view name : {model::METRIC_NAME, model::SHARD_LABEL})
                matchers.push_back(TRY(
                    model::Matcher::make(model::Matcher::Op::equal, std::string(name), std::string(labels.get(name)))));
            set.emplace(TRY(source_.select(context_, matchers, range_)));
        }
        return TRY(set->read(labels, range_, context_)).times_ms;
    }

  private:
    const query::MetricSource& source_;
    query::Context& context_;
    const model::TimeRange range_;
    std::map<std::pair<std::string_view, std::string_view>, std::optional<IndexedSeries>> sets_;
};

Result<ingest::WireBatch> new_samples_of(const ingest::WireBatch& batch, StoredTimes& stored_times) {
    ingest::WireBatch out{.decoder = batch.decoder, .tenant = batch.tenant};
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

}  // namespace

IndexedSeries::IndexedSeries(std::unique_ptr<query::SeriesSet> set) : set_(std::move(set)) {
    const auto all = set_->series();
    positions_.reserve(all.size());
    for (size_t i = 0; i < all.size(); ++i)
        positions_.emplace(all[i].labels.bytes(), i);
}

Result<model::SampleColumns> IndexedSeries::read(model::LabelsView labels,
                                                 model::TimeRange range,
                                                 query::Context& context) const {
    model::SampleColumns out;
    if (const auto found = positions_.find(labels.bytes()); found != positions_.end())
        TRY(set_->read(found->second, range, out, context));
    return out;
}

Result<std::vector<ingest::WireBatch>> without_stored_samples(std::span<const ingest::WireBatch> batches,
                                                              const query::MetricSource& source,
                                                              const Clock& clock) {
    std::vector<ingest::WireBatch> out;
    if (batches.empty()) return out;
    model::TimeRange range{INT64_MAX, INT64_MIN};
    for (const ingest::WireBatch& batch : batches)
        for (const model::Sample& sample : batch.samples)
            range = {std::min(range.from_ms, sample.time_ms), std::max(range.to_ms, sample.time_ms + 1)};
    query::Context context(batches.front().tenant, {}, clock);
    StoredTimes stored_times(source, context, range);
    for (const ingest::WireBatch& batch : batches)
        out.push_back(TRY(new_samples_of(batch, stored_times)));
    return out;
}

}  // namespace belfry::shard
