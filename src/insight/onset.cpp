#include "insight/onset.h"

#include "insight/service_metric_families.h"
#include "insight/significance.h"
#include "insight/topology.h"
#include "query/promql/parser.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <span>

namespace belfry::insight {
namespace {

constexpr int64_t ONSET_LOOKBACK_MS = 3'600'000;
constexpr int64_t ONSET_STEP_MS = 10'000;
constexpr int64_t ONSET_STEPS_MAX = 720;
constexpr int64_t ONSET_MARGIN_MS = 20'000;          // metrics count a request after its export
constexpr int64_t ONSET_RECOVERY_MS = 120'000;       // separates two failures
constexpr int64_t ONSET_REFERENCE_MS = 600'000;      // defines the usual level
constexpr int64_t USABLE_BASELINE_MS_MIN = 120'000;  // of data
constexpr double ONSET_LEVEL_SHARE = 0.6;            // of the failure's level, above which earlier steps belong to it
constexpr double ONSET_RISE_MIN = 0.01;              // seconds or failures per request
constexpr double ONSET_SCORE_MIN = 8;

struct RequestStep {
    int64_t start_ms = 0;
    double requests = 0;
    double failures = 0;
    double seconds = 0;
};
using RequestSteps = std::span<const RequestStep>;
using StepField = double RequestStep::*;

double mean_per_request(RequestSteps steps, StepField field) {
    Proportion sum;
    for (const RequestStep& step : steps) {
        sum.count += step.*field;
        sum.total += step.requests;
    }
    return sum.value();
}

RequestSteps steps_since(RequestSteps steps, int64_t from_ms) {
    return {std::ranges::lower_bound(steps, from_ms, {}, &RequestStep::start_ms), steps.end()};
}

/// Counts steps instead of requests, so that one spike is no rise.
bool is_sustained_rise(RequestSteps before, RequestSteps during, StepField field) {
    const double limit = 2 * mean_per_request(before, field) + ONSET_RISE_MIN;
    const auto raised = [&](RequestSteps steps) {
        const auto is_raised = [&](const RequestStep& step) { return step.*field > limit * step.requests; };
        return Proportion{static_cast<double>(std::ranges::count_if(steps, is_raised)),
                          static_cast<double>(steps.size())};
    };
    return raised(during).count > 2 && proportion_score(raised(before), raised(during)) >= ONSET_SCORE_MIN;
}

/// Takes the CUSUM change point after `start_ms`, and extends it backward while the level holds.
std::optional<Onset> find_onset(RequestSteps steps, StepField field, int64_t start_ms) {
    const size_t first = steps.size() - steps_since(steps, start_ms).size();
    const double mean = mean_per_request(steps.subspan(first), field);
    if (mean <= 0) return std::nullopt;
    size_t onset = first;
    double excess = 0;
    double excess_max = 0;
    for (size_t i = steps.size(); i-- > first;) {
        excess += steps[i].*field - mean * steps[i].requests;
        if (excess > excess_max) onset = i;
        excess_max = std::max(excess_max, excess);
    }
    for (size_t i = onset; i-- > 0 && steps[onset].start_ms - steps[i + 1].start_ms < ONSET_RECOVERY_MS;)
        if (mean_per_request(steps.subspan(i, onset - i), field) >
            ONSET_LEVEL_SHARE * mean_per_request(steps.subspan(onset), field))
            onset = i;
    // Only the requested steps count, so a window after a recovery stays where it is.
    const RequestSteps before = steps_since(steps.first(onset), steps[onset].start_ms - ONSET_REFERENCE_MS);
    if (!is_sustained_rise(before, steps.subspan(std::max(onset, first)), field)) return std::nullopt;
    return Onset{steps[onset].start_ms, before.back().start_ms - ONSET_MARGIN_MS};
}

/// Sums the counters of one family by callee.
struct RequestStepReader {
    const CollectorInput& input;
    const RequestFamily& family;
    std::string_view name;  // empty for all callees
    std::string_view environment;
    model::TimeRange range = {input.windows.start_ms - ONSET_LOOKBACK_MS, input.windows.end_ms + 1};
    int64_t step_ms = std::max(ONSET_STEP_MS, (range.to_ms - range.from_ms) / ONSET_STEPS_MAX + 1);
    std::map<model::EntityRef, std::vector<RequestStep>> callees = {};

    Status read(query::Context& context, const MetricSelector& selector, StepField field) {
        if (selector.name.empty()) return {};
        const model::Matchers matchers = TRY(promql::parse_selector(selector.text()));
        const auto selected = TRY(input.sources.metrics.select(context, matchers, range));
        model::SampleColumns samples;
        for (size_t i = 0; i < selected->series().size(); ++i) {
            const model::LabelsView labels = selected->series()[i].labels;
            if (labels.bytes().find(name) == std::string_view::npos) continue;
            const auto callee = request_ends(input.entities.graph, labels, family.side).callee;
            if (!callee || (!name.empty() && callee->name != name)) continue;
            if (!environment.empty() && !callee->environment.empty() && callee->environment != environment) continue;
            TRY(context.check());
            TRY(selected->read(i, range, samples, context));
            std::vector<RequestStep>& steps = callees[*callee];
            add(samples, field, steps);
            if (field == &RequestStep::requests && family.failures.name.empty() && !failure_matcher(labels).empty())
                add(samples, &RequestStep::failures, steps);
        }
        return {};
    }

    void add(const model::SampleColumns& samples, StepField field, std::vector<RequestStep>& steps) const {
        steps.resize(ONSET_STEPS_MAX);
        for (size_t i = 1; i < samples.size(); ++i) {
            const double value = samples.values[i];
            const double increase = value < samples.values[i - 1] ? value : value - samples.values[i - 1];
            const int64_t index = (samples.times_ms[i] - range.from_ms) / step_ms;
            if (!std::isfinite(increase) || index < 0 || index >= ONSET_STEPS_MAX) continue;
            RequestStep& step = steps[static_cast<size_t>(index)];
            step.start_ms = range.from_ms + index * step_ms;
            step.*field += increase * (field == &RequestStep::seconds ? family.seconds_per_unit : 1);
        }
    }
};

Result<Onsets> find_request_onsets(const CollectorInput& input,
                                   query::Context& context,
                                   const std::optional<model::EntityRef>& scope,
                                   std::string_view environment) {
    Onsets out{.all = {}, .are_own = scope && serves_requests(*scope)};
    for (const RequestFamily& family : find_request_families(TRY(list_metric_names(input, context)))) {
        RequestStepReader reader{input, family, out.are_own ? std::string_view(scope->name) : "", environment};
        TRY(reader.read(context, family.count, &RequestStep::requests));
        TRY(reader.read(context, family.failures, &RequestStep::failures));
        TRY(reader.read(context, family.duration_sum, &RequestStep::seconds));
        for (auto& [callee, steps] : reader.callees) {
            TRY(context.check());
            std::erase_if(steps, [](const RequestStep& step) { return step.requests <= 0; });
            if (!steps.empty()) out.data_start_ms = std::min(out.data_start_ms, steps.front().start_ms);
            for (const StepField field : {&RequestStep::failures, &RequestStep::seconds})
                if (const auto found = find_onset(steps, field, input.windows.start_ms)) out.all.push_back(*found);
        }
    }
    return out;
}

Result<bool> has_logs(const CollectorInput& input,
                      query::Context& context,
                      const std::optional<model::EntityRef>& scope,
                      model::TimeRange range) {
    query::LogScan scan;
    scan.from_ns = range.from_ms * 1'000'000;
    scan.to_ns = range.to_ms * 1'000'000;
    const std::vector<model::Labels> streams = TRY(input.sources.logs.streams(context, scan));
    return std::ranges::any_of(streams, [&](const model::Labels& stream) {
        if (!scope) return true;
        const std::optional<model::EntityRef> sender = model::identify(stream.view()).entity(scope->type);
        return sender && sender->name == scope->name;
    });
}

}  // namespace

Result<Windows> align_to_onset(const CollectorInput& input,
                               query::Context& context,
                               const std::optional<model::EntityRef>& scope,
                               std::string_view environment) {
    if (scope && !scope->environment.empty()) environment = scope->environment;
    std::array searches = {find_request_onsets, find_resource_onsets};
    if (scope && !serves_requests(*scope)) std::swap(searches[0], searches[1]);
    Windows out = input.windows;
    Onsets onsets;
    int64_t data_start_ms = INT64_MAX;
    for (const auto search : searches) {
        onsets = TRY(search(input, context, scope, environment));
        if (!onsets.all.empty()) break;
        data_start_ms = std::min(data_start_ms, onsets.data_start_ms);
    }
    const auto end_baseline_at = [&out](int64_t end_ms) {
        out.baseline_start_ms += end_ms - out.baseline_end_ms;
        out.baseline_end_ms = end_ms;
    };
    const int64_t usable_from_ms = out.baseline_end_ms - USABLE_BASELINE_MS_MIN;
    if (onsets.all.empty()) {
        if (out.baseline_end_ms == out.start_ms || data_start_ms <= usable_from_ms) return out;
        if (!TRY(has_logs(input, context, scope, {out.baseline_start_ms, usable_from_ms})))
            end_baseline_at(out.start_ms);
        return out;
    }
    // A change in the requested window takes precedence over an older failure that continues.
    const Onset onset = std::ranges::min(onsets.all, {}, [&](const Onset& one) {
        return std::pair(one.at_ms < out.start_ms - ONSET_RECOVERY_MS, one.at_ms);
    });
    const bool lacks_baseline = onsets.data_start_ms > usable_from_ms;
    if (onsets.are_own || lacks_baseline) out.start_ms = onset.at_ms;
    if (lacks_baseline || onset.healthy_until_ms < out.baseline_end_ms) end_baseline_at(onset.healthy_until_ms);
    return out;
}

}  // namespace belfry::insight
