// `ShardedMetrics::merge`: the span metrics of all shards, as one server would have them.
#include "query/metric_store_source.h"
#include "shard/metric_source.h"
#include "shard/span_metric_merge.h"
#include "shard/stored_samples.h"

#include <algorithm>
#include <map>

namespace belfry::shard {
namespace {

constexpr model::TimeRange ANY_SAMPLE_TIME{INT64_MIN, INT64_MAX};

bool is_all_shards(const model::Matcher& matcher) {
    return matcher.name() == model::SHARD_LABEL && matcher.value() == model::ALL_SHARDS &&
           matcher.matches(model::ALL_SHARDS);
}

Result<model::SampleColumns> read_part(const query::SeriesSet& set,
                                       size_t i,
                                       model::ShardMerge merge,
                                       query::Context& context) {
    model::SampleColumns out;
    if (model::SampleRecords records; TRY(set.read_records(i, ANY_SAMPLE_TIME, records, context))) {
        if (context.warnings())
            (void)context.warnings()->add("merged span metrics are interpolated where they are downsampled");
        out = expand_records(merge, records);
        TRY(context.charge_samples(out.size()));
    } else {
        TRY(set.read(i, ANY_SAMPLE_TIME, out, context));
    }
    return out;
}

Result<MergedSeries> merge_parts(const model::Labels& labels,
                                 const query::SeriesSet& set,
                                 const model::SampleColumns& known,
                                 query::Context& context) {
    const model::ShardMerge merge = model::shard_merge_of(labels.view().metric_name());
    MergedSeries out{.labels = labels};
    std::vector<model::SampleColumns> parts;
    uint64_t bytes = 0;
    for (size_t i = 0; i < set.series().size(); ++i) {
        const model::SampleColumns& part = parts.emplace_back(TRY(read_part(set, i, merge, context)));
        bytes += part.size() * sizeof(model::Sample);
        TRY(context.charge_memory(part.size() * sizeof(model::Sample)));
        if (!part.empty() && model::is_partial_series(set.series()[i].labels))
            out.sharded_from_ms = std::min(out.sharded_from_ms, part.times_ms.front());
    }
    out.samples = merge_span_metric(merge, parts, known);
    context.release_memory(bytes - out.samples.size() * sizeof(model::Sample));
    return out;
}

}  // namespace

bool selects_all_shards(const model::Matchers& matchers) {
    return std::ranges::any_of(matchers, is_all_shards);
}

model::Matchers with_all_shards(model::Matchers matchers) {
    matchers.push_back(
        model::Matcher::make(model::Matcher::Op::equal, std::string(model::SHARD_LABEL), std::string(model::ALL_SHARDS))
            .value());
    return matchers;
}

model::Matchers without_all_shards(model::Matchers matchers) {
    std::erase_if(matchers, is_all_shards);
    return matchers;
}

Result<std::unique_ptr<query::SeriesSet>> ShardedMetrics::select_merged(query::Context& context,
                                                                        const model::Matchers& matchers,
                                                                        model::TimeRange range,
                                                                        std::span<const std::string> group_by) const {
    const bool names_shards = std::ranges::count(group_by, model::SHARD_LABEL) > 0 ||
                              std::ranges::count(matchers, model::SHARD_LABEL, &model::Matcher::name) > 0;
    const auto name = std::ranges::find(matchers, model::METRIC_NAME, &model::Matcher::name);
    if (names_shards || name == matchers.end() || !model::is_span_metric(name->value()))
        return select(context, matchers, range);
    return select(context, with_all_shards(matchers), range);
}

Result<MergedSpanMetric> ShardedMetrics::merge(query::Context& context,
                                               const model::Matchers& matchers,
                                               model::TimeRange range) const {
    MergedSpanMetric out{.complete_ms = range.to_ms - 1};
    // A series from before sharding is in its group too, so that the counter continues.
    const auto has_lower_bytes = [](const model::Labels& a, const model::Labels& b) { return a.bytes() < b.bytes(); };
    std::map<model::Labels, std::vector<SeriesPart>, decltype(has_lower_bytes)> groups;
    const std::string request = to_wire(without_all_shards(matchers), range, model::SelectHints(), true);
    for (const auto& stream : TRY(reader_.open(context, ReadKind::samples, request))) {
        stream->keep_charges();
        int64_t written_ms = 0;
        if (!TRY(stream->next(written_ms))) continue;  // omitted from a partial response
        if (written_ms != 0) out.complete_ms = std::min(out.complete_ms, written_ms);
        for (SeriesPart part; TRY(stream->next(part));) {
            TRY(context.charge_memory(sizeof(SeriesPart)));
            model::Labels key = model::LabelsBuilder(part.labels).set(model::SHARD_LABEL, model::ALL_SHARDS).build();
            groups[std::move(key)].push_back(std::move(part));
        }
    }
    const IndexedSeries stored(TRY(query::MetricStoreSource(local_store_).select(context, matchers, range)));
    for (auto& [labels, parts] : groups) {
        if (std::ranges::none_of(parts, model::is_partial_series, &SeriesPart::labels)) {
            std::ranges::move(parts, std::back_inserter(out.others));
            continue;
        }
        const model::SampleColumns known = TRY(stored.read(labels, range, context));
        MergedSeries merged = TRY(merge_parts(labels, *make_series_set(std::move(parts)), known, context));
        std::erase_if(merged.samples.times_ms, [&](int64_t time_ms) { return time_ms > out.complete_ms; });
        merged.samples.values.resize(merged.samples.size());
        out.series.push_back(std::move(merged));
    }
    return out;
}

}  // namespace belfry::shard
