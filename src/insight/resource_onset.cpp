// Finds when the usage of a resource rose.

#include "insight/onset.h"
#include "insight/resource_groups.h"

#include <set>

namespace belfry::insight {
namespace {

constexpr int64_t COARSE_LOOKBACK_MS = 64 * 60'000LL;  // in steps of two minutes
constexpr int64_t FINE_LOOKBACK_MS = 8 * 60'000LL;     // in steps of 15 seconds
constexpr size_t RISE_STEPS_MIN = 3;                   // one spike can touch two
constexpr int64_t RISE_SAMPLES_MIN = 3;
constexpr int64_t HEALTHY_MS_MIN = 45'000;
constexpr double HEALTHY_QUANTILE = 0.1;  // most of the steps may belong to the failure
constexpr double RAMP_SHARE = 0.1;        // of the rise, above which a step is no longer healthy
constexpr double RISE_STRENGTH_MIN = 0.3;

/// The baseline of `windows` ends where the incident starts.
int64_t timeline_step_start_ms(size_t step, const Windows& windows) {
    if (step >= Timeline::BASELINE_STEPS) return incident_step_start_ms(step - Timeline::BASELINE_STEPS, windows);
    const int64_t step_ms = (windows.start_ms - windows.baseline_start_ms) / int64_t{Timeline::BASELINE_STEPS};
    return windows.baseline_start_ms + static_cast<int64_t>(step) * step_ms;
}

size_t first_step_with_data(const Timeline& timeline) {
    const auto has_data = [](double value) { return !std::isnan(value); };
    return static_cast<size_t>(std::ranges::find_if(timeline.values, has_data) - timeline.values.begin());
}

/// Takes the highest level that the incident sustains, and extends it while the usage is more than halfway there.
std::optional<Onset> find_rise(const ResourceScale& scale, const Timeline& timeline, const Windows& windows) {
    const std::span<const double> values(timeline.values);
    double level = scale.floor;
    size_t from = 0;
    for (size_t step = Timeline::BASELINE_STEPS; step + RISE_STEPS_MIN <= values.size(); ++step) {
        const auto run = values.subspan(step, RISE_STEPS_MIN);
        if (!std::ranges::all_of(run, [level](double value) { return value > level; })) continue;
        level = std::ranges::min(run);
        from = step;
    }
    if (from == 0) return std::nullopt;
    const double low = step_quantile(values, HEALTHY_QUANTILE);
    const auto is_raised = [&](size_t step, double share) { return values[step] > low + share * (level - low); };
    size_t to = from + RISE_STEPS_MIN;
    while (to < values.size() && is_raised(to, 0.5))
        ++to;
    while (from > 0 && (is_raised(from - 1, 0.5) || (from > 1 && is_raised(from - 2, 0.5))))
        --from;
    size_t healthy_to = from;
    while (healthy_to > 0 && is_raised(healthy_to - 1, RAMP_SHARE) && values[healthy_to - 1] < values[healthy_to])
        --healthy_to;
    const auto time_ms = [&](size_t step) { return timeline_step_start_ms(step, windows); };
    const Windows found{time_ms(from), time_ms(to), time_ms(first_step_with_data(timeline)), time_ms(healthy_to)};
    if (found.baseline_end_ms - found.baseline_start_ms < HEALTHY_MS_MIN ||
        found.end_ms - found.start_ms < RISE_SAMPLES_MIN * timeline.interval_ms)
        return std::nullopt;
    Timeline rise;
    for (size_t step = 0; step < healthy_to; ++step)  // the last steps of the baseline make room for later ones
        rise.values[std::min(step, Timeline::BASELINE_STEPS - 1)] = values[step];
    LevelShift shift(rise);
    shift.level = level;
    if (resource_strength(scale, shift, chance_doublings(timeline, found)) < RISE_STRENGTH_MIN) return std::nullopt;
    return Onset{found.start_ms, found.baseline_end_ms};
}

void add_with_places(const entity::Entity& known, std::set<model::EntityRef>& out) {
    if (!out.insert(known.ref).second) return;
    for (const auto& [relation, other] : known.relations)
        if (relation == entity::Relation::runs_on) add_with_places(*other, out);
}

struct ResourceOnsetSearch {
    CollectorInput input;
    std::set<model::EntityRef> owners;  // empty for all
    std::string_view environment;

    [[nodiscard]] bool is_in_scope(const ResourceMetric& metric, const ResourceGroup& group) const {
        const std::string_view own_environment = model::identify(group.labels.view()).environment();
        if (!environment.empty() && !own_environment.empty() && own_environment != environment) return false;
        if (owners.empty()) return true;
        const auto owner = owner_of_group(input.entities.graph, metric, group);
        return owner && (owners.contains(owner->entity) || (owner->place && owners.contains(*owner->place)));
    }

    Result<Onsets> run(query::Context& context, int64_t lookback_ms) {
        input.windows.baseline_start_ms = input.windows.start_ms - lookback_ms;
        input.windows.baseline_end_ms = input.windows.start_ms;
        Onsets out{.all = {}, .are_own = !owners.empty()};
        for (const ResourceMetric& metric : find_resource_metrics(TRY(list_metric_names(input, context)))) {
            const ResourceGroups groups = TRY(read_resource_groups(input, context, metric));
            for (const auto& [key, group] : groups) {
                TRY(context.check());
                const size_t first = first_step_with_data(group.timeline);
                if (first == Timeline::STEPS) continue;
                const int64_t start_ms = timeline_step_start_ms(first, input.windows);
                const std::optional<Onset> onset = find_rise(*metric.scale, group.timeline, input.windows);
                if ((!onset && start_ms >= out.data_start_ms) || !is_in_scope(metric, group)) continue;
                out.data_start_ms = std::min(out.data_start_ms, start_ms);
                if (onset) out.all.push_back(*onset);
            }
        }
        return out;
    }
};

}  // namespace

Result<Onsets> find_resource_onsets(const CollectorInput& input,
                                    query::Context& context,
                                    const std::optional<model::EntityRef>& scope,
                                    std::string_view environment) {
    ResourceOnsetSearch search{input, {}, environment};
    if (scope) {
        if (const entity::Entity* known = input.entities.graph.find(*scope)) add_with_places(*known, search.owners);
        search.owners.insert(*scope);
    }
    Onsets coarse = TRY(search.run(context, COARSE_LOOKBACK_MS));
    // A recent onset or a short history needs finer steps.
    const int64_t start_ms = input.windows.start_ms;
    const auto is_recent = [&](int64_t time_ms) {
        return time_ms >= start_ms - FINE_LOOKBACK_MS && time_ms <= start_ms;
    };
    if (!is_recent(coarse.data_start_ms) && std::ranges::none_of(coarse.all, is_recent, &Onset::healthy_until_ms))
        return coarse;
    Onsets fine = TRY(search.run(context, FINE_LOOKBACK_MS));
    if (!fine.all.empty()) coarse.all = std::move(fine.all);
    if (is_recent(coarse.data_start_ms)) coarse.data_start_ms = fine.data_start_ms;
    return coarse;
}

}  // namespace belfry::insight
