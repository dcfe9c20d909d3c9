#include "shard/metric_source.h"

#include "model/shard_label.h"
#include "query/metric_store_exemplars.h"
#include "query/metric_store_source.h"
#include "shard/record.h"
#include "shard/shard_store.h"

#include <algorithm>
#include <map>

namespace belfry::shard {

namespace {

template <typename T, typename Less>
std::vector<T> first_distinct(std::vector<T> items, size_t limit, Less less) {
    std::sort(items.begin(), items.end(), less);
    items.erase(std::unique(items.begin(), items.end()), items.end());
    if (limit != 0 && items.size() > limit) items.resize(limit);
    return items;
}

/// Queries skip the threshold engine's copies, whose timestamps can differ from those that a replay has given the shard.
bool is_threshold_copy(uint32_t shard, model::LabelsView labels) {
    return predates_sharding(shard) && is_derived_metric(labels.metric_name()) &&
           !labels.get(model::SHARD_LABEL).empty();
}

Status serve_samples(const ReadCall& call, const query::MetricSource& source) {
    model::Matchers matchers;
    model::TimeRange range;
    model::SelectHints hints;
    bool wants_progress = false;  // of the span metrics, as the first item; 0 if there are none
    TRY(call.arguments.read(matchers, range, hints, wants_progress));
    if (wants_progress) {
        constexpr int64_t APPLY_WAIT_MS = 2'000;
        TRY(call.out.add(predates_sharding(call.shard) ? int64_t{0} : call.path.span_metrics_written_ms()));
        if (!predates_sharding(call.shard) && !call.path.metrics().topic_consumer().catch_up(APPLY_WAIT_MS))
            return make_error(Code::try_again, "its span metrics are behind");
    }
    const auto selected = TRY(source.select_for(call.context, matchers, range, hints));
    model::SampleRecords records;
    model::SampleColumns samples;
    for (size_t i = 0; i < selected->series().size(); ++i) {
        if (is_threshold_copy(call.shard, selected->series()[i].labels)) continue;
        // The engine looks one span further for downsampled data.
        const int64_t span_ms = selected->coarse(i).span_ms;
        const model::TimeRange wider{std::max(range.from_ms, INT64_MIN + span_ms) - span_ms, range.to_ms};
        TRY(selected->read(i, wider, samples, call.context));
        const bool has_records =
            hints.use != model::SelectHints::Use::newest &&
            TRY(selected->read_records(i, range, records, call.context)) &&
            std::ranges::any_of(records, [](const model::SampleRecord& r) { return r.span_ms > 0; });
        TRY(call.out.add(SeriesPart{model::Labels(selected->series()[i].labels), selected->coarse(i),
                                    encode_part_samples(samples), has_records ? to_wire(records) : ""}));
    }
    return {};
}

Status serve_metric_list(const ReadCall& call) {
    for (const store::MetricName& metric : call.path.metrics().store().metrics(call.context.tenant(), "", 0))
        TRY(call.out.add(metric.name, metric.series));
    return {};
}

Status serve_metric_metadata(const ReadCall& call) {
    std::string_view name;
    TRY(call.arguments.read(name));
    for (const model::MetricMetadata& one : call.path.metrics().store().metadata(call.context.tenant(), name, 0))
        TRY(call.out.add(one.name, one.type, one.unit, one.help));
    return {};
}

}  // namespace

Status serve_metric_read(const ReadCall& call) {
    const store::MetricStore& store = call.path.metrics().store();
    const query::MetricStoreSource source(store);
    if (call.kind == ReadKind::samples) return serve_samples(call, source);
    if (call.kind == ReadKind::partial_query) return serve_partial_query(call);
    if (call.kind == ReadKind::metric_list) return serve_metric_list(call);
    if (call.kind == ReadKind::metric_metadata) return serve_metric_metadata(call);
    if (call.kind == ReadKind::label_pairs) return serve_label_pairs(call);
    if (call.kind == ReadKind::cardinality) return serve_cardinality(call);
    if (call.kind == ReadKind::compaction)
        return call.shard == LOCAL_STORES ? Status() : call.path.metrics().store().compact();
    if (call.kind == ReadKind::exemplars) {
        model::Matchers matchers;
        model::TimeRange range;
        TRY(call.arguments.read(matchers, range));
        return call.out.add_each(TRY(query::MetricStoreExemplars(store, [] {}).query(call.context, matchers, range)));
    }
    query::LabelQuery labels;
    std::string_view name;
    TRY(call.arguments.read(labels, name));
    if (call.kind == ReadKind::label_names) return call.out.add_each(TRY(source.label_names(call.context, labels)));
    if (call.kind == ReadKind::metric_tenants)
        return call.out.add_each(TRY(source.tenants(call.context, labels.range)));
    if (call.kind == ReadKind::series) {
        std::vector<model::Labels> found = TRY(source.series(call.context, labels));
        std::erase_if(found, std::bind_front(is_threshold_copy, call.shard));
        return call.out.add_each(found);
    }
    std::vector<std::string> values = TRY(source.label_values(call.context, name, labels));
    if (name == model::SHARD_LABEL) std::erase(values, model::ALL_SHARDS);
    return call.out.add_each(values);
}

Result<std::unique_ptr<query::SeriesSet>> ShardedMetrics::select(query::Context& context,
                                                                 const model::Matchers& matchers,
                                                                 model::TimeRange range) const {
    return select_for(context, matchers, range, {});
}

Result<std::unique_ptr<query::SeriesSet>> ShardedMetrics::select_for(query::Context& context,
                                                                     const model::Matchers& matchers,
                                                                     model::TimeRange range,
                                                                     const model::SelectHints& hints) const {
    std::vector<SeriesPart> parts;
    if (selects_all_shards(matchers)) {
        MergedSpanMetric merged = TRY(merge(context, matchers, range));
        parts = std::move(merged.others);
        for (MergedSeries& one : merged.series)
            parts.push_back({.labels = model::LabelsBuilder(one.labels).erase(model::SHARD_LABEL).build(),
                             .samples = encode_part_samples(one.samples)});
    } else {
        parts = TRY(reader_.collect<SeriesPart>(context, ReadKind::samples, to_wire(matchers, range, hints, false)));
    }
    TRY(context.charge_memory(parts.size() * (sizeof(SeriesPart) + sizeof(query::SelectedSeries))));
    std::unique_ptr<query::SeriesSet> out = make_series_set(std::move(parts));
    TRY(context.charge_series(out->series().size()));
    return out;
}

Result<std::vector<std::string>> ShardedMetrics::label_names(query::Context& context,
                                                             const query::LabelQuery& labels) const {
    auto names = TRY(reader_.collect<std::string>(context, ReadKind::label_names, to_wire(labels, std::string_view())));
    return first_distinct(std::move(names), labels.limit, std::less<>());
}

Result<std::vector<std::string>> ShardedMetrics::label_values(query::Context& context,
                                                              std::string_view name,
                                                              const query::LabelQuery& labels) const {
    auto values = TRY(reader_.collect<std::string>(context, ReadKind::label_values, to_wire(labels, name)));
    return first_distinct(std::move(values), labels.limit, std::less<>());
}

Result<std::vector<std::string>> ShardedMetrics::tenants(query::Context& context, model::TimeRange range) const {
    const std::string request = to_wire(query::LabelQuery{.range = range}, std::string_view());
    return first_distinct(TRY(reader_.collect<std::string>(context, ReadKind::metric_tenants, request)), 0,
                          std::less<>());
}

Result<std::vector<model::Labels>> ShardedMetrics::series(query::Context& context,
                                                          const query::LabelQuery& labels) const {
    auto found = TRY(reader_.collect<model::Labels>(context, ReadKind::series, to_wire(labels, std::string_view())));
    found = first_distinct(std::move(found), labels.limit, has_lower_labels);
    TRY(context.charge_series(found.size()));
    return found;
}

Result<std::vector<query::SeriesExemplars>> ShardedMetrics::query(query::Context& context,
                                                                  const model::Matchers& matchers,
                                                                  model::TimeRange range) const {
    auto parts = TRY(reader_.collect<query::SeriesExemplars>(context, ReadKind::exemplars,
                                                             to_wire(without_all_shards(matchers), range)));
    std::ranges::stable_sort(parts, has_lower_labels, &query::SeriesExemplars::series);
    std::vector<query::SeriesExemplars> out;
    for (query::SeriesExemplars& part : parts) {
        if (out.empty() || out.back().series != part.series) {
            out.push_back(std::move(part));
            continue;
        }
        std::vector<model::Exemplar>& all = out.back().exemplars;
        all.insert(all.end(), part.exemplars.begin(), part.exemplars.end());
        std::ranges::stable_sort(all, {}, &model::Exemplar::time_ms);
    }
    return out;
}

// The shard of the name has the newest entry. Others have those of derived metrics, and of the time before sharding.
Result<std::vector<model::MetricMetadata>> ShardedMetrics::metadata(query::Context& context,
                                                                    std::string_view name) const {
    std::map<std::string, model::MetricMetadata> merged;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::metric_metadata, to_wire(name))))
        for (model::MetricMetadata one{.tenant = context.tenant()};
             TRY(stream->next(one.name, one.type, one.unit, one.help));)
            if (!merged.contains(one.name) ||
                stream->shard() == shard_of_key(one.tenant, one.name, reader_.shard_count))
                merged[one.name] = one;
    std::vector<model::MetricMetadata> out;
    out.reserve(merged.size());
    for (auto& entry : merged)
        out.push_back(std::move(entry.second));
    return out;
}

Result<api::MetricList> ShardedMetrics::list(query::Context& context, std::string_view prefix, size_t limit) const {
    struct SeriesCounts {
        uint64_t sharded = 0;
        uint64_t local = 0;  // mostly copies of the shards' series
    };
    std::map<std::string, SeriesCounts> merged;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::metric_list, ""))) {
        for (api::MetricEntry metric; TRY(stream->next(metric.name, metric.series));) {
            SeriesCounts& counts = merged[metric.name];
            (predates_sharding(stream->shard()) ? counts.local : counts.sharded) += metric.series;
        }
    }
    const std::vector<model::MetricMetadata> described = TRY(metadata(context, ""));
    const auto find = [&](std::string_view name) {
        const auto found = std::ranges::lower_bound(described, name, std::less<>(), &model::MetricMetadata::name);
        return found != described.end() && found->name == name ? &*found : nullptr;
    };
    api::MetricList out;
    for (const auto& [name, counts] : merged) {
        const uint64_t series =
            model::is_span_metric(name) && counts.sharded > 0 ? counts.sharded : std::max(counts.sharded, counts.local);
        out.total_series += series;
        if (!name.starts_with(prefix) || (limit != 0 && out.metrics.size() >= limit)) continue;
        const model::MetricMetadata* about = find(name);
        if (about == nullptr) about = find(model::metric_family(name));
        out.metrics.push_back(about != nullptr ? api::MetricEntry{name, about->type, about->unit, about->help, series}
                                               : api::MetricEntry{.name = name, .series = series});
    }
    return out;
}

Status ShardedMetrics::compact() const {
    query::Context context(model::DEFAULT_TENANT, {.wall_ms_max = 0}, reader_.clock);
    context.accept_ingestion_gap();
    (void)TRY(reader_.collect<std::string>(context, ReadKind::compaction, ""));
    return {};
}

}  // namespace belfry::shard
