// The cardinality reports of all shards. Series counts add up, but a label value can be in every shard, so shards send all values.
#include "ingest/metric/cardinality.h"

#include "shard/metric_source.h"

#include <map>
#include <numeric>

namespace belfry::shard {

void fields(auto& wire, model::MinuteCounts& v) {
    for (uint32_t& count : v)
        wire(count);
}
void fields(auto& wire, model::MetricCardinality& v) {
    wire(v.name, v.series, v.created, v.refused, v.refused_lately);
}
void fields(auto& wire, model::LabelCardinality& v) {
    wire(v.name, v.values, v.series, v.new_values, v.refused, v.newest_values);
}
void fields(auto& wire, model::ReceiverCardinality& v) {
    wire(v.id, v.series, v.created, v.refused, v.refused_lately);
}
void fields(auto& wire, model::SeriesExample& v) {
    wire(v.time_ms, v.series, v.receiver, v.limit);
}
void fields(auto& wire, model::CardinalityLimit& v) {
    wire(v.key, v.value, v.used, v.user);
}
/// Without the metrics, which follow as items of their own, and without what the querying node derives.
void fields(auto& wire, model::CardinalityReport& v) {
    wire(v.series, v.created, v.refused, v.refused_total, v.limits, v.labels, v.receivers, v.created_examples,
         v.refused_examples, v.complete, v.memory_bytes);
}

namespace {

constexpr uint64_t MAP_ENTRY_BYTES = 96;

struct LabelPairs {
    uint64_t series = 0;
    int64_t min_time_ms = 0;
    int64_t max_time_ms = 0;
    std::map<std::string, std::map<std::string, uint64_t>> series_by_value;  // by label name
};

Result<LabelPairs> read_label_pairs(const ShardReader& reader, query::Context& context) {
    LabelPairs out;
    for (const auto& stream : TRY(reader.open(context, ReadKind::label_pairs, ""))) {
        uint64_t series = 0;
        int64_t min_ms = 0;
        int64_t max_ms = 0;
        if (!TRY(stream->next(series, min_ms, max_ms))) continue;
        out.series += series;
        if (min_ms != 0) out.min_time_ms = out.min_time_ms == 0 ? min_ms : std::min(out.min_time_ms, min_ms);
        out.max_time_ms = std::max(out.max_time_ms, max_ms);
        for (std::string name, value; TRY(stream->next(name, value, series));) {
            uint64_t& sum = out.series_by_value[name][value];
            if (sum == 0) TRY(context.charge_memory(value.size() + MAP_ENTRY_BYTES));
            sum += series;
        }
    }
    return out;
}

/// Rows whose key is 0 are left out. Equal ones keep their order.
template <typename Row, typename Key>
std::vector<Row> largest_rows(std::vector<Row> rows, size_t limit, Key key) {
    std::erase_if(rows, [&](const Row& row) { return std::invoke(key, row) == 0; });
    std::ranges::stable_sort(rows, std::greater<>(), key);
    rows.resize(std::min(rows.size(), limit));
    return rows;
}

/// Views of the map's keys.
std::vector<std::pair<std::string_view, uint64_t>> largest_values(const std::map<std::string, uint64_t>& values,
                                                                  size_t limit) {
    using Row = std::pair<std::string_view, uint64_t>;
    return largest_rows(std::vector<Row>(values.begin(), values.end()), limit, &Row::second);
}

template <typename Row>
std::vector<Row> rows_of_map(const std::map<std::string, Row>& map) {
    std::vector<Row> out;
    out.reserve(map.size());
    for (const auto& [key, row] : map)
        out.push_back(row);
    return out;
}

void add_minutes(model::MinuteCounts& sum, const model::MinuteCounts& more) {
    std::ranges::transform(sum, more, sum.begin(), std::plus<>());
}

uint64_t sum_of_minutes(const model::MinuteCounts& counts) {
    return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
}

class ReportMerger {
  public:
    void add(const model::MetricCardinality& metric) { add_series_counts(metrics_, metric.name, metric); }

    void add(const model::CardinalityReport& part) {
        out_.series += part.series;
        add_minutes(out_.created, part.created);
        add_minutes(out_.refused, part.refused);
        out_.refused_total += part.refused_total;
        out_.complete = out_.complete && part.complete;
        out_.memory_bytes += part.memory_bytes;
        // Limits apply to each shard, so the fullest one counts.
        out_.limits.resize(part.limits.size());
        for (size_t i = 0; i < part.limits.size(); ++i)
            if (part.limits[i].used >= out_.limits[i].used) out_.limits[i] = part.limits[i];
        for (const model::ReceiverCardinality& receiver : part.receivers)
            add_series_counts(receivers_, receiver.id, receiver);
        for (const model::LabelCardinality& label : part.labels) {
            const auto [sum, is_new] = labels_.try_emplace(label.name, label);
            if (is_new) continue;
            sum->second.values += label.values;
            sum->second.series += label.series;
            sum->second.refused += label.refused;
            add_minutes(sum->second.new_values, label.new_values);
        }
        std::ranges::copy(part.created_examples, std::back_inserter(out_.created_examples));
        std::ranges::copy(part.refused_examples, std::back_inserter(out_.refused_examples));
    }

    model::CardinalityReport finish(const LabelPairs& pairs, size_t limit) {
        for (auto& [name, label] : labels_)
            if (const auto found = pairs.series_by_value.find(name); found != pairs.series_by_value.end())
                set_values(label, found->second);
        const auto metrics = rows_of_map(metrics_);
        const auto labels = rows_of_map(labels_);
        out_.metrics_count =
            static_cast<uint64_t>(std::ranges::count_if(metrics, [](const auto& m) { return m.series > 0; }));
        out_.labels_count = labels.size();
        out_.metrics = largest_rows(metrics, limit, &model::MetricCardinality::series);
        out_.growing = largest_rows(metrics, limit, [](const auto& m) { return sum_of_minutes(m.created); });
        out_.refused_metrics =
            largest_rows(metrics, limit, [](const auto& m) { return sum_of_minutes(m.refused_lately); });
        out_.labels = largest_rows(labels, limit, &model::LabelCardinality::values);
        out_.growing_labels = largest_rows(
            labels, limit, [](const auto& l) { return sum_of_minutes(l.new_values) + (l.refused > 0 ? 1 : 0); });
        out_.pairs = largest_rows(std::move(out_.pairs), limit, &model::PairCardinality::series);
        out_.receivers = largest_rows(rows_of_map(receivers_), ingest::Cardinality::RECEIVERS_MAX,
                                      [](const auto& r) { return r.series + r.refused; });
        for (auto* examples : {&out_.created_examples, &out_.refused_examples})
            *examples =
                largest_rows(std::move(*examples), ingest::Cardinality::EXAMPLES_MAX, &model::SeriesExample::time_ms);
        return std::move(out_);
    }

  private:
    template <typename Row>
    static void add_series_counts(std::map<std::string, Row>& sums, const std::string& key, const Row& row) {
        const auto [sum, is_new] = sums.try_emplace(key, row);
        if (is_new) return;
        sum->second.series += row.series;
        sum->second.refused += row.refused;
        add_minutes(sum->second.created, row.created);
        add_minutes(sum->second.refused_lately, row.refused_lately);
    }

    /// New values are assumed to be in as many shards as the label's other values.
    void set_values(model::LabelCardinality& label, const std::map<std::string, uint64_t>& values) {
        const uint64_t counted = std::max<uint64_t>(std::exchange(label.values, values.size()), values.size());
        for (uint32_t& count : label.new_values)
            count = static_cast<uint32_t>((count * label.values + counted - 1) / counted);
        out_.pairs_count += label.values;
        for (const auto& [value, series] : largest_values(values, ingest::Cardinality::TOP_VALUES)) {
            label.top.push_back({std::string(value), series});
            out_.pairs.push_back({label.name, std::string(value), series});
        }
    }

    model::CardinalityReport out_;
    std::map<std::string, model::MetricCardinality> metrics_;
    std::map<std::string, model::LabelCardinality> labels_;
    std::map<std::string, model::ReceiverCardinality> receivers_;
};

}  // namespace

Status serve_label_pairs(const ReadCall& call) {
    if (predates_sharding(call.shard)) return {};
    const store::Cardinality all = call.path.metrics().store().cardinality(call.context.tenant(), 0);
    TRY(call.out.add(all.series, all.min_time_ms, all.max_time_ms));
    std::set<std::string_view> names;
    for (const store::CountByName& label : all.values_by_label)
        names.insert(label.name);
    for (const store::CountByName& pair : all.series_by_pair) {
        const std::string_view text = pair.name;
        size_t equals = text.find('=');
        while (equals != std::string_view::npos && !names.contains(text.substr(0, equals)))  // a name may contain "="
            equals = text.find('=', equals + 1);
        TRY(call.out.add(text.substr(0, equals), text.substr(equals + 1), pair.count));
    }
    return {};
}

Status serve_cardinality(const ReadCall& call) {
    if (predates_sharding(call.shard)) return {};
    const model::CardinalityReport report =
        call.path.metrics().dictionary().cardinality(call.context.tenant(), call.clock.now_ms(), SIZE_MAX);
    TRY(call.out.add(report));
    for (const model::MetricCardinality& metric : report.refused_metrics)
        if (metric.series == 0) TRY(call.out.add(metric));
    return call.out.add_each(report.metrics);
}

Result<api::TsdbStatus> ShardedMetrics::tsdb_status(query::Context& context, size_t limit) const {
    const LabelPairs pairs = TRY(read_label_pairs(reader_, context));
    api::TsdbStatus out{.series = pairs.series,
                        .chunks = pairs.series,
                        .min_time_ms = pairs.min_time_ms,
                        .max_time_ms = pairs.max_time_ms};
    for (const auto& [name, values] : pairs.series_by_value) {
        out.label_pairs += values.size();
        out.values_by_label.push_back({name, values.size()});
        out.bytes_by_label.push_back({name, 0});
        for (const auto& [value, series] : values)
            out.bytes_by_label.back().count += series * (name.size() + value.size());
        for (const auto& [value, series] : largest_values(values, limit)) {
            out.series_by_pair.push_back({fmt::format("{}={}", name, value), series});
            if (name == model::METRIC_NAME) out.series_by_metric.push_back({std::string(value), series});
        }
    }
    for (auto* list : {&out.values_by_label, &out.bytes_by_label, &out.series_by_pair})
        *list = largest_rows(std::move(*list), limit, &api::NamedCount::count);
    return out;
}

Result<model::CardinalityReport> ShardedMetrics::cardinality(query::Context& context, size_t limit) const {
    context.accept_ingestion_gap();
    ReportMerger merger;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::cardinality, ""))) {
        stream->keep_charges();
        model::CardinalityReport part;
        if (!TRY(stream->next(part))) continue;
        merger.add(part);
        for (model::MetricCardinality metric; TRY(stream->next(metric));)
            merger.add(metric);
    }
    return merger.finish(TRY(read_label_pairs(reader_, context)), limit);
}

}  // namespace belfry::shard
