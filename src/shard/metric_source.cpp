#include "shard/metric_source.h"

#include "query/metric_store_exemplars.h"
#include "query/metric_store_source.h"
#include "shard/record.h"
#include "shard/shard_store.h"
#include "shard/wire_types.h"
#include "store/metric/records.h"

#include <algorithm>
#include <map>
#include <numeric>

namespace belfry::shard {

/// One series of one shard.
struct SeriesPart {
    model::Labels labels;
    model::CoarseSamples coarse;
    std::string samples;  // `SampleColumns`, with each time relative to the previous one
    std::string records;  // `SampleRecords`; empty unless some samples are downsampled
};

void fields(auto& wire, SeriesPart& v) {
    wire(v.labels, v.coarse, v.samples, v.records);
}

void fields(auto& wire, model::SampleRecord& v) {
    wire(v.end_ms, v.span_ms, v.count, v.sum, v.min, v.max, v.first, v.last, v.first_ms, v.last_ms, v.lost, v.gone_ms);
}

void fields(auto& wire, model::SelectHints& v) {
    wire(v.use, v.first_ms, v.step_ms, v.window_ms);
}

namespace {

bool has_lower_labels(model::LabelsView a, model::LabelsView b) {
    return model::compare(a, b) < 0;
}

Status decode_part(const SeriesPart& part, model::SampleColumns& out) {
    TRY(WireReader(part.samples).read(out));
    if (!has_equal_columns(out)) return WireReader::malformed();
    std::partial_sum(out.times_ms.begin(), out.times_ms.end(), out.times_ms.begin());
    return {};
}

void append_sample(const model::SampleColumns& from, size_t row, model::SampleColumns& to) {
    to.times_ms.push_back(from.times_ms[row]);
    to.values.push_back(from.values[row]);
    if (!from.histograms.empty() && from.histograms[row]) {
        to.histograms.resize(to.size());
        to.histograms.back() = from.histograms[row];
    }
    if (!from.start_times_ms.empty() && from.start_times_ms[row] != 0) {
        to.start_times_ms.resize(to.size());
        to.start_times_ms.back() = from.start_times_ms[row];
    }
}

/// The samples of both within `range`. At equal times, `newer` wins.
model::SampleColumns merge_samples(const model::SampleColumns& older,
                                   const model::SampleColumns& newer,
                                   model::TimeRange range) {
    model::SampleColumns out;
    for (size_t i = 0, k = 0; i < older.size() || k < newer.size();) {
        const bool takes_newer = i == older.size() || (k < newer.size() && newer.times_ms[k] <= older.times_ms[i]);
        if (takes_newer && i < older.size() && newer.times_ms[k] == older.times_ms[i]) ++i;
        const model::SampleColumns& from = takes_newer ? newer : older;
        const size_t row = takes_newer ? k++ : i++;
        if (range.contains(from.times_ms[row])) append_sample(from, row, out);
    }
    if (!out.histograms.empty()) out.histograms.resize(out.size());
    if (!out.start_times_ms.empty()) out.start_times_ms.resize(out.size());
    return out;
}

/// False if the part has histograms.
Result<bool> append_records(const SeriesPart& part, model::SampleRecords& out) {
    if (!part.records.empty()) {
        model::SampleRecords records;
        TRY(WireReader(part.records).read(records));
        out.insert(out.end(), records.begin(), records.end());
        return true;
    }
    model::SampleColumns samples;
    TRY(decode_part(part, samples));
    for (size_t row = 0; row < samples.size(); ++row)
        store::add_sample_record(samples.times_ms[row], samples.values[row], out);
    return samples.histograms.empty();
}

/// Joins the halves of the window in which sharding began. A record within another one holds replicated samples.
model::SampleRecords merge_records(model::SampleRecords all) {
    std::ranges::sort(all, {}, [](const model::SampleRecord& r) { return std::pair(r.first_ms, -r.count); });
    model::SampleRecords out;
    for (const model::SampleRecord& record : all) {
        if (!out.empty() && record.last_ms <= out.back().last_ms) continue;
        if (!out.empty() && record.end_ms <= out.back().end_ms)
            store::absorb(out.back(), record);
        else
            out.push_back(record);
    }
    return out;
}

/// A series is in one shard, and may be in the local stores as well.
class MergedSeriesSet final : public query::SeriesSet {
  public:
    explicit MergedSeriesSet(std::vector<SeriesPart> parts) : parts_(std::move(parts)) {
        std::ranges::stable_sort(parts_, has_lower_labels, &SeriesPart::labels);
        for (size_t index = 0; index < parts_.size(); ++index)
            if (index == 0 || parts_[index].labels != parts_[index - 1].labels)
                series_.push_back({parts_[index].labels, static_cast<uint32_t>(index)});
    }

    [[nodiscard]] std::span<const query::SelectedSeries> series() const override { return series_; }

    [[nodiscard]] Status read(size_t i,
                              model::TimeRange range,
                              model::SampleColumns& out,
                              query::Budget& budget) const override {
        const std::span<const SeriesPart> parts = parts_of(i);
        TRY(decode_part(parts.front(), out));
        if (!out.empty() && !(range.contains(out.times_ms.front()) && range.contains(out.times_ms.back())))
            out = merge_samples(out, {}, range);
        model::SampleColumns newer;
        for (const SeriesPart& part : parts.subspan(1)) {
            TRY(decode_part(part, newer));
            out = merge_samples(out, newer, range);
        }
        return budget.charge_samples(out.size());
    }

    [[nodiscard]] Result<bool> read_records(size_t i,
                                            model::TimeRange range,
                                            model::SampleRecords& out,
                                            query::Budget& budget) const override {
        out.clear();
        const std::span<const SeriesPart> parts = parts_of(i);
        if (std::ranges::all_of(parts, [](const SeriesPart& part) { return part.records.empty(); })) return false;
        for (const SeriesPart& part : parts)
            if (!TRY(append_records(part, out))) return false;
        if (parts.size() > 1) out = merge_records(std::move(out));
        std::erase_if(out, [&](const model::SampleRecord& r) {
            return r.end_ms < range.from_ms || r.end_ms - std::max<int64_t>(r.span_ms - 1, 0) >= range.to_ms;
        });
        TRY(budget.charge_samples(out.size()));
        return true;
    }

    [[nodiscard]] model::CoarseSamples coarse(size_t i) const override {
        model::CoarseSamples out;
        for (const SeriesPart& part : parts_of(i))
            if (part.coarse.span_ms != 0)
                out = {std::max(out.until_ms, part.coarse.until_ms), std::max(out.span_ms, part.coarse.span_ms)};
        return out;
    }

  private:
    [[nodiscard]] std::span<const SeriesPart> parts_of(size_t i) const {
        const size_t end = i + 1 < series_.size() ? series_[i + 1].index : parts_.size();
        return std::span(parts_).subspan(series_[i].index, end - series_[i].index);
    }

    std::vector<SeriesPart> parts_;  // by labels; the local stores' part first
    std::vector<query::SelectedSeries> series_;
};

template <typename T, typename Less>
std::vector<T> first_distinct(std::vector<T> items, size_t limit, Less less) {
    std::sort(items.begin(), items.end(), less);
    items.erase(std::unique(items.begin(), items.end()), items.end());
    if (limit != 0 && items.size() > limit) items.resize(limit);
    return items;
}

Status serve_samples(const ReadCall& call, const query::MetricSource& source) {
    model::Matchers matchers;
    model::TimeRange range;
    model::SelectHints hints;
    TRY(call.arguments.read(matchers, range, hints));
    const auto selected = TRY(source.select_for(call.context, matchers, range, hints));
    const bool has_earlier_data = call.shard == LOCAL_STORES || call.shard == ADOPTED_SHARD;
    model::SampleRecords records;
    model::SampleColumns samples;
    for (size_t i = 0; i < selected->series().size(); ++i) {
        // The threshold engine's copy, whose timestamps can differ from those that a replay has given the shard.
        if (const model::LabelsView labels = selected->series()[i].labels;
            has_earlier_data && is_derived_metric(labels.metric_name()) && !labels.get(SHARD_LABEL).empty())
            continue;
        // The engine looks one span further for downsampled data.
        const int64_t span_ms = selected->coarse(i).span_ms;
        const model::TimeRange wider{std::max(range.from_ms, INT64_MIN + span_ms) - span_ms, range.to_ms};
        TRY(selected->read(i, wider, samples, call.context));
        std::adjacent_difference(samples.times_ms.begin(), samples.times_ms.end(), samples.times_ms.begin());
        const bool has_records =
            hints.use != model::SelectHints::Use::newest &&
            TRY(selected->read_records(i, range, records, call.context)) &&
            std::ranges::any_of(records, [](const model::SampleRecord& r) { return r.span_ms > 0; });
        TRY(call.out.add(SeriesPart{model::Labels(selected->series()[i].labels), selected->coarse(i), to_wire(samples),
                                    has_records ? to_wire(records) : ""}));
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
    if (call.kind == ReadKind::series) return call.out.add_each(TRY(source.series(call.context, labels)));
    return call.out.add_each(TRY(source.label_values(call.context, name, labels)));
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
    std::vector<SeriesPart> parts =
        TRY(reader_.collect<SeriesPart>(context, ReadKind::samples, to_wire(matchers, range, hints)));
    TRY(context.charge_memory(parts.size() * (sizeof(SeriesPart) + sizeof(query::SelectedSeries))));
    std::unique_ptr<query::SeriesSet> out = std::make_unique<MergedSeriesSet>(std::move(parts));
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
    auto parts = TRY(reader_.collect<query::SeriesExemplars>(context, ReadKind::exemplars, to_wire(matchers, range)));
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
        const uint64_t series = std::max(counts.sharded, counts.local);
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
