#include "insight/resource_groups.h"

#include "base/hash.h"

namespace belfry::insight {
namespace {

constexpr double SATURATION_STRENGTH = 0.93;
constexpr double NEARLY_FULL_SEVERITY = 0.3;  // a disk works until its last block is used
constexpr double CHRONIC_DISCOUNT = 0.85;     // for the severity that the baseline already had

/// From 0, harmless, to 1, exhausted. 0 for NaN.
double saturation_severity(const ResourceScale& scale, double ratio) {
    if (ratio >= scale.exhausted) return 1;
    const double severity = ratio > scale.floor ? (ratio - scale.floor) / (scale.exhausted - scale.floor) : 0;
    return scale.resource == "disk" ? severity * NEARLY_FULL_SEVERITY : severity;
}

Result<ResourceGroups> read_operand(const CollectorInput& input,
                                    query::Context& context,
                                    const ResourceMetric& metric,
                                    const MetricSelector& selector) {
    using Aggregation = ResourceMetric::Aggregation;
    ResourceGroups groups;
    std::unordered_map<uint64_t, Timeline> series_counts;
    const bool is_counter = is_resource_counter(selector.name);
    TRY(read_metric(input, context, selector, [&](model::LabelsView labels, const model::SampleColumns& samples) {
        uint64_t key = 0;
        for (const model::Label& label : labels)
            if (metric.groups_by(label.name)) key = hash64(label.value, hash64(label.name, key));
        ResourceGroup& group = groups[key];
        if (group.labels.empty()) group.labels = model::Labels(labels);
        const Timeline timeline = resample(samples, is_counter, input.windows);
        if (metric.aggregation == Aggregation::max)
            group.timeline.keep_larger(timeline);
        else
            group.timeline.add(timeline);
        if (metric.aggregation == Aggregation::avg) series_counts[key].count(timeline);
    }));
    for (const auto& [key, count] : series_counts)
        groups[key].timeline = groups[key].timeline.divided_by(count);
    return groups;
}

}  // namespace

Result<ResourceGroups> read_resource_groups(const CollectorInput& input,
                                            query::Context& context,
                                            const ResourceMetric& metric) {
    ResourceGroups groups = TRY(read_operand(input, context, metric, metric.value));
    if (!metric.limit.name.empty()) {
        const ResourceGroups limits = TRY(read_operand(input, context, metric, metric.limit));
        std::erase_if(groups, [&](const auto& entry) { return !limits.contains(entry.first); });
        for (auto& [key, group] : groups)
            group.timeline = group.timeline.divided_by(limits.at(key).timeline);
    }
    for (auto& [key, group] : groups) {
        if (metric.is_percent) group.timeline.scale(0.01);
        if (!metric.is_remainder) continue;
        for (double& value : group.timeline.values)
            value = std::max(1 - value, 0.0);
    }
    return groups;
}

std::optional<ResourceOwner> owner_of_group(const entity::Graph& graph,
                                            const ResourceMetric& metric,
                                            const ResourceGroup& group) {
    return metric.is_per_process ? process_owner(graph, group.labels)
                                 : resource_owner(graph, metric.value.name, group.labels);
}

double resource_strength(const ResourceScale& scale, const LevelShift& shift, double chance) {
    if (scale.unit != ResourceUnit::ratio)
        return scale.weight * growth_strength(shift.high, shift.level, scale.floor, chance);
    // A disk that filled up just before the incident is no chronic state.
    const double before = scale.resource == "disk" ? shift.usual : shift.high;
    return scale.weight * SATURATION_STRENGTH *
           (saturation_severity(scale, shift.level) - CHRONIC_DISCOUNT * saturation_severity(scale, before));
}

}  // namespace belfry::insight
