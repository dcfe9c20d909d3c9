#include "alarm/rules/live_metrics.h"

#include <algorithm>

namespace belfry::alarm {

void LiveMetrics::publish(std::string_view tenant, std::string_view metric, std::vector<LiveSample> samples) {
    const std::lock_guard lock(mutex_);
    std::deque<LiveSnapshot>& history = history_[Key(tenant, metric)];
    const LiveSnapshot* last = history.empty() ? nullptr : &history.back();
    LiveSnapshot next{.published_ms = clock_.monotonic_ms()};
    bool has_changed = last == nullptr || last->samples.size() != samples.size();
    for (size_t i = 0; i < samples.size(); ++i) {
        const auto before = last != nullptr && i < last->samples.size() ? last->samples[i] : nullptr;
        has_changed |= !before || before->value != samples[i].value || before->labels != samples[i].labels;
        next.samples.push_back(
            before && *before == samples[i] ? before : std::make_shared<const LiveSample>(std::move(samples[i])));
    }
    next.version = has_changed ? ++version_ : last->version;
    if (!has_changed) history.pop_back();
    while (!history.empty() && next.published_ms - history.front().published_ms > HISTORY_MS)
        history.pop_front();
    history.push_back(std::move(next));
}

std::vector<LiveSnapshot> LiveMetrics::read(std::string_view tenant, std::string_view metric, uint64_t version) const {
    const std::lock_guard lock(mutex_);
    const auto found = history_.find(Key(tenant, metric));
    if (found == history_.end()) return {};
    const std::deque<LiveSnapshot>& history = found->second;
    const auto is_unseen = [version](const LiveSnapshot& one) { return version != 0 && one.version > version; };
    return {std::find_if(history.begin(), history.end() - 1, is_unseen), history.end()};
}

uint64_t LiveMetrics::version(std::string_view tenant, std::string_view metric) const {
    const std::lock_guard lock(mutex_);
    const auto found = history_.find(Key(tenant, metric));
    return found == history_.end() ? 0 : found->second.back().version;
}

std::vector<std::string> LiveMetrics::tenants(std::string_view metric) const {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> out;
    for (const auto& entry : history_)
        if (entry.first.second == metric) out.push_back(entry.first.first);
    return out;
}

void LiveMetrics::drop_stale() {
    const std::lock_guard lock(mutex_);
    const int64_t oldest_ms = clock_.monotonic_ms() - HISTORY_MS;
    std::erase_if(history_, [oldest_ms](const auto& entry) { return entry.second.back().published_ms < oldest_ms; });
}

}  // namespace belfry::alarm
