#include "ingest/metric/host_sampler.h"

#include "base/hash.h"

#include <algorithm>

namespace belfry::ingest {
namespace {

bool is_host_series(const LabelDecoder& decoder, std::string_view wire) {
    constexpr std::string_view PREFIX = "node_";
    if (wire.find(PREFIX) == std::string_view::npos) return false;
    std::vector<model::Label> labels;
    std::vector<std::string> arena;
    return decoder.decode(wire, labels, arena).ok() && std::ranges::any_of(labels, [&](const model::Label& label) {
               return label.name == model::METRIC_NAME && label.value.starts_with(PREFIX);
           });
}

}  // namespace

WireBatch HostSampler::select(const WireBatch& rejected, int64_t now_ms) {
    WireBatch out;
    out.decoder = rejected.decoder;
    out.tenant = rejected.tenant;
    const auto is_current = [&](int64_t time_ms) {
        return time_ms > now_ms - AGE_MS_MAX && time_ms < now_ms + AGE_MS_MAX;
    };
    const uint64_t seed = hash64(rejected.tenant);
    const std::lock_guard lock(mutex_);
    if (!is_current(pruned_ms_)) {
        std::erase_if(selected_ms_, [&](const auto& entry) { return !is_current(entry.second); });
        pruned_ms_ = now_ms;
    }
    for (size_t row = 0; row < rejected.series.size(); ++row) {
        const WireBatch::Series& series = rejected.series[row];
        if (series.samples_end == rejected.samples_begin(row)) continue;
        const uint32_t last = series.samples_end - 1;
        const model::Sample& sample = rejected.samples[last];
        if (!is_current(sample.time_ms) || std::ranges::binary_search(rejected.histogram_rows, last)) continue;
        const uint64_t key = hash64(series.wire, seed);
        const auto known = selected_ms_.find(key);
        const bool is_due = known != selected_ms_.end()
                                ? sample.time_ms >= known->second + INTERVAL_MS
                                : selected_ms_.size() < SERIES_MAX && is_host_series(*rejected.decoder, series.wire);
        if (!is_due) continue;
        selected_ms_[key] = sample.time_ms;
        out.add_series(series.wire);
        out.add_sample(sample.time_ms, sample.value);
    }
    return out;
}

}  // namespace belfry::ingest
