#include "store/metric/config_keys.h"

#include "store/metric/metric_store_config.h"

namespace belfry::store {

using namespace schema;

namespace {

// A table of a rule: `fields` takes what is there, by name.
Status read_rule(const RawTable& table,
                 KeepMatch& series,
                 const std::vector<std::pair<std::string_view, int64_t*>>& durations) {
    for (const auto& [name, value] : table) {
        if (name == "match") {
            series.match = value;
            continue;
        }
        if (name == "tenant") {
            series.tenant = value;
            continue;
        }
        const auto field = std::find_if(durations.begin(), durations.end(),
                                        [&wanted = name](const auto& d) { return d.first == wanted; });
        if (field == durations.end()) return make_error(Code::invalid, "unknown field in a rule: {}", name);
        auto ms = as_duration_ms(RawValue(value), 0, 1000 * YEAR);
        if (!ms.ok()) return std::move(ms).error().context("{}", name);
        *field->second = *ms;
    }
    return {};
}

std::string plain_duration(int64_t ms) {
    std::string out = print_duration(ms);
    std::erase(out, '"');
    return out;
}

RawTable write_match(const KeepMatch& series) {
    RawTable out = {{"match", series.match}};
    if (!series.tenant.empty()) out.emplace_back("tenant", series.tenant);
    return out;
}

Result<RetentionRule> read_retention(const RawTable& table) {
    RetentionRule rule;
    TRY(read_rule(table, rule.series, {{"keep", &rule.keep_ms}}));
    if (rule.keep_ms < HOUR) return make_error(Code::invalid, "a rule in metric.retention needs keep, at least 1h");
    if (table.size() == 1)
        return make_error(Code::invalid,
                          "a rule in metric.retention needs match or tenant; match = \"{{}}\" selects all series");
    return rule;
}

RawTable write_retention(const RetentionRule& rule) {
    RawTable out = write_match(rule.series);
    out.emplace_back("keep", plain_duration(rule.keep_ms));
    return out;
}

Result<DownsampleRule> read_downsample(const RawTable& table) {
    DownsampleRule rule{.after_ms = -1};
    TRY(read_rule(table, rule.series,
                  {{"after", &rule.after_ms}, {"to", &rule.to_ms}, {"keep_raw", &rule.keep_raw_ms}}));
    if (rule.after_ms < HOUR) return make_error(Code::invalid, "a rule in metric.downsample needs after, at least 1h");
    if (rule.to_ms != 5 * MINUTE && rule.to_ms != HOUR) return make_error(Code::invalid, "to must be \"5m\" or \"1h\"");
    return rule;
}

RawTable write_downsample(const DownsampleRule& rule) {
    RawTable out = write_match(rule.series);
    out.emplace_back("after", plain_duration(rule.after_ms));
    out.emplace_back("to", plain_duration(rule.to_ms));
    if (rule.keep_raw_ms > 0) out.emplace_back("keep_raw", plain_duration(rule.keep_raw_ms));
    return out;
}

}  // namespace

Keys<MetricStoreConfig> metric_store_keys() {
    return {
        bytes_key("metric.retention_bytes", {0, 1ULL << 50}, &MetricStoreConfig::retention_bytes,
                  "Maximum disk space for metrics. Beyond it, the oldest files are deleted, but never the newest. 0 "
                  "disables the limit."),
        tables_key("metric.retention", "rules {match, keep, tenant}", &MetricStoreConfig::retention_rules,
                   read_retention, write_retention,
                   "Retention rules for series, shorter than server.retention. The first rule whose match (a PromQL "
                   "selector) and tenant (default: all) match a series applies."),
        tables_key("metric.downsample", "rules {match, after, to, keep_raw, tenant}",
                   &MetricStoreConfig::downsample_rules, read_downsample, write_downsample,
                   "Downsampling rules. Days older than `after` are downsampled to the resolution `to` (\"5m\" or "
                   "\"1h\"), which is exact for sums, counts, means, extremes, last values and rates. Raw samples are "
                   "retained until they are older than `keep_raw`."),
        count_key("metric.tombstones_max", "deletions", {1, 1'000'000}, &MetricStoreConfig::tombstones_max,
                  "Maximum number of tombstones (deletions whose samples are still on disk). Further deletions are "
                  "rejected until clean_tombstones is called."),
        duration_key("metric.seal_interval", {100, DAY}, &MetricStoreConfig::seal_interval_ms,
                     "How often new samples are flushed to a file. The WAL retains them until then."),
        duration_key("metric.fold_interval", {100, 7 * DAY}, &MetricStoreConfig::fold_interval_ms,
                     "How often flushed files are compacted into daily parts."),
        bytes_key("metric.head_bytes_max", {MIB, 1024 * GIB}, &MetricStoreConfig::head_bytes_max,
                  "Samples are flushed early when they use more memory than this. The default is capped at 1/8 of the "
                  "available memory."),
        count_key(
            "metric.seal_samples_max", "samples", {1'000, 1'000'000'000}, &MetricStoreConfig::seal_samples_max,
            "Samples are flushed early when the head holds more than this many. Bounds WAL replay after a crash."),
        count_key("metric.fold_samples_max", "samples", {1'000, 10'000'000'000}, &MetricStoreConfig::fold_samples_max,
                  "Flushed files are compacted early when they hold more than this many samples in total."),
        count_key("metric.exemplars_per_series_max", "exemplars", {0, 10'000},
                  &MetricStoreConfig::exemplars_per_series_max,
                  "Maximum number of exemplars per series, in memory and in each file. The oldest are dropped. 0 "
                  "disables exemplar storage."),
        count_key("metric.exemplars_max", "exemplars", {0, 10'000'000}, &MetricStoreConfig::exemplars_max,
                  "Maximum number of exemplars across all series, in memory and in each file."),
        duration_key("metric.idle", {100, DAY}, &MetricStoreConfig::idle_ms,
                     "The store flushes and compacts early after receiving no samples for this long."),
        count_key("metric.idle_samples_min", "samples", {0, 1'000'000'000}, &MetricStoreConfig::idle_samples_min,
                  "Minimum number of samples for an idle flush or compaction."),
        count_key("metric.out_of_order_samples_max", "samples", {1, 65'536},
                  &MetricStoreConfig::out_of_order_samples_max,
                  "Maximum number of out-of-order samples buffered uncompressed per series."),
        count_key("metric.metadata_max", "names", {0, 10'000'000}, &MetricStoreConfig::metadata_max,
                  "Maximum number of metric names with metadata (type, unit and help). Further metadata is counted and "
                  "dropped."),
        bytes_key("metric.column_cache_bytes_max", {0, 64 * GIB}, &MetricStoreConfig::column_cache_bytes_max,
                  "Size of each query's cache of decoded timestamp columns."),
    };
}

}  // namespace belfry::store
