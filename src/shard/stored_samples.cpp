#include "shard/stored_samples.h"

#include "query/metric_store_source.h"

#include <algorithm>

namespace belfry::shard {
namespace {

/// Ascending.
Result<std::vector<int64_t>> stored_times(const query::MetricSource& source,
                                          query::Context& context,
                                          model::LabelsView labels,
                                          model::TimeRange range) {
    model::Matchers matchers;
    for (const model::Label& label : labels)
        matchers.push_back(
            TRY(model::Matcher::make(model::Matcher::Op::equal, std::string(label.name), std::string(label.value))));
    const auto selected = TRY(source.select(context, matchers, range));
    model::SampleColumns samples;
    for (size_t index = 0; index < selected->series().size(); ++index)
        if (selected->series()[index].labels == labels) TRY(selected->read(index, range, samples, context));
    return std::move(samples.times_ms);
}

}  // namespace

Result<ingest::WireBatch> without_stored_samples(const ingest::WireBatch& batch,
                                                 const store::MetricStore& store,
                                                 const Clock& clock) {
    const query::MetricStoreSource source(store);
    ingest::WireBatch out{.decoder = batch.decoder, .tenant = batch.tenant};
    for (size_t series = 0; series < batch.series.size(); ++series) {
        const size_t begin = batch.samples_begin(series);
        const size_t end = batch.series[series].samples_end;
        if (begin == end) continue;
        const auto [first, last] =
            std::ranges::minmax(std::span(batch.samples).subspan(begin, end - begin), {}, &model::Sample::time_ms);
        query::Context context(batch.tenant, {}, clock);
        const std::vector<int64_t> stored = TRY(stored_times(
            source, context, model::LabelsView(batch.series[series].wire), {first.time_ms, last.time_ms + 1}));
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
