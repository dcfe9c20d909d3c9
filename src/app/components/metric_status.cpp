// What the status page shows of samples.
#include "app/components/kept.h"
#include "app/components/metrics.h"
#include "base/number.h"
#include "base/plural.h"

namespace belfry::app {
namespace {

constexpr double DAY_MS = 86'400'000;

/// How long metrics are kept, and how much that is now.
std::string kept_text(const store::MetricStoreConfig& config, const store::MetricStoreStatus& m, int64_t now_ms) {
    std::string out = describe_retention(config.retention_ms, config.retention_bytes);
    if (m.oldest_ms > 0 && now_ms > m.oldest_ms)
        out += fmt::format(", {:.1f} days stored", static_cast<double>(now_ms - m.oldest_ms) / DAY_MS);
    return out;
}

/// What else decides over keeping.
std::string keeping_text(const store::MetricStoreConfig& config, const store::MetricStoreStatus& m) {
    std::string out = plural(m.head_samples, "sample") + " in memory";
    uint64_t records = 0;
    for (const store::FileEntry& file : m.files) {
        if (file.resolution_ms != 0) records += file.items;
    }
    if (!config.retention_rules.empty()) out += ", " + plural(config.retention_rules.size(), "metric.retention rule");
    if (!config.downsample_rules.empty())
        out += fmt::format(", {}, {}", plural(config.downsample_rules.size(), "metric.downsample rule"),
                           plural(records, "aggregate"));
    if (m.files_past_retention > 0) out += fmt::format(", {} deleted", plural(m.files_past_retention, "expired file"));
    if (m.bytes_past_size > 0) out += fmt::format(", {} bytes deleted by metric.retention_bytes", m.bytes_past_size);
    if (m.tombstones > 0) out += fmt::format(", {} tombstones", m.tombstones);
    return out;
}

}  // namespace

void MetricComponent::add_status(api::StatusFacts& out) const {
    const store::MetricStoreConfig& config = shared_.config.metric_store;
    const store::MetricStoreStatus m = store_->status();
    out.stores.insert(out.stores.begin(),
                      {.id = "metric",
                       .title = "Metrics",
                       .bytes = m.disk_bytes,
                       .bytes_per_day = m.bytes_per_day > 0 ? std::optional<double>(m.bytes_per_day) : std::nullopt,
                       .kept = kept_text(config, m, shared_.clock.now_ms()),
                       .files = m.files.size(),
                       .series = m.head_series,
                       .samples = m.stored_samples + m.head_samples,
                       .detail = keeping_text(config, m) + describe_corruption(m),
                       .damaged = m.quarantined_files + m.corrupt_blocks});
    for (api::ConsumerFacts& consumer : out.consumers)
        if (consumer.id == stage_->name()) consumer.error = describe_troubles(m);
    if (!m.work.empty())
        out.work.push_back({.title = m.work, .done_ratio = m.work_done_ratio, .left_ms = std::nullopt});
    out.memory.parts.push_back({.title = "metrics: not yet flushed", .bytes = m.head_bytes});
    out.memory.parts.push_back({.title = "metrics: names and labels", .bytes = m.index_bytes});
    out.memory.parts.push_back({.title = "series dictionary", .bytes = dictionary_->memory_bytes()});
    add_limits(out, m);
}

void MetricComponent::add_limits(api::StatusFacts& out, const store::MetricStoreStatus& status) const {
    const store::MetricStoreConfig& config = shared_.config.metric_store;
    const auto add = [&](std::string key, uint64_t value, uint64_t used, std::string unit) {
        out.limits.push_back({.key = std::move(key),
                              .value = static_cast<double>(value),
                              .used = static_cast<double>(used),
                              .unit = std::move(unit)});
    };
    add("metric.max_series", shared_.config.metric.max_series, dictionary_->series_count(), "series");
    if (const model::CardinalityLimit label = dictionary_->largest_label(); label.value > 0)
        add(label.key, label.value, label.used, "values");
    add("metric.tombstones_max", config.tombstones_max, status.tombstones, "deletions");
    if (config.retention_bytes > 0) add("metric.retention_bytes", config.retention_bytes, status.disk_bytes, "bytes");
    add("metric.head_bytes_max", config.head_bytes_max, status.head_bytes, "bytes");
}

}  // namespace belfry::app
