#include "insight/service_metric_changes.h"

#include "base/number.h"
#include "insight/wording.h"

#include <algorithm>
#include <cmath>

namespace belfry::insight {
namespace {

// Smaller values do not matter.
constexpr double MEAN_LATENCY_FLOOR_S = 0.005;
constexpr double QUANTILE_LATENCY_FLOOR_S = 0.02;
constexpr double ERROR_RATIO_FLOOR = 0.002;
constexpr double TRAFFIC_FLOOR_REQUESTS = 60;  // in the shorter window; one user makes many

constexpr double HALF_TRUSTED_REQUESTS = 10;  // a mean of so few requests gets half the strength
constexpr double BARE_QUANTILE_WEIGHT = 0.6;  // its number of requests is unknown
constexpr double CHANCE_G = 3.84;             // the 5 % level of the G-test
constexpr double CONVINCING_G = 8;            // beyond that
constexpr int64_t EXPORT_DELAY_MS = 30'000;

/// From 0 to 1, by a G-test of whether the failures are spread over the windows like the requests.
double failure_significance(WindowTotals failures, WindowTotals requests) {
    const double ratio = (failures.baseline + failures.incident) / (requests.baseline + requests.incident);
    const auto term = [&](double seen, double of) { return seen > 0 ? seen * std::log(seen / (of * ratio)) : 0; };
    const double g = 2 * (term(failures.baseline, requests.baseline) + term(failures.incident, requests.incident));
    return g > CHANCE_G ? 1 - std::exp((CHANCE_G - g) / CONVINCING_G) : 0;
}

class RequestComparison {
  public:
    RequestComparison(const model::EntityRef& entity,
                      const RequestRates& rates,
                      const RequestFamily& family,
                      std::string_view matchers,
                      const Windows& windows)
        : entity_(entity), rates_(rates), family_(family), matchers_(matchers), windows_(windows) {
        for (const auto& [hash, operation] : rates.operations) {
            count_.add(operation.count);
            duration_.add(operation.duration);
        }
        requests_ = integrate(count_, windows);
    }

    std::vector<Finding> run() && {
        compare_quantile();
        if (requests_.baseline > 0) compare_traffic();
        if (requests_.baseline > 0 && requests_.incident > 0) {
            compare_mean_latency();
            compare_errors();
        }
        return std::move(out_);
    }

  private:
    [[nodiscard]] bool is_native() const { return family_.count.name.empty(); }
    [[nodiscard]] std::string rate_of(const MetricSelector& selector) const {
        return selector.with(matchers_).rate(count_.interval_ms);
    }
    [[nodiscard]] std::string count_query(const std::set<std::string>& alternatives = {""}) const {
        std::string rates;
        for (const std::string& matcher : alternatives)
            rates += (rates.empty() ? "" : " or ") +
                     rate_of((is_native() ? family_.distribution : family_.count).with(matcher));
        return is_native() ? "histogram_count(sum(" + rates + "))" : "sum(" + rates + ")";
    }

    Finding& add(FindingKind kind, double strength, const Timeline& timeline, const LevelShift& shift) {
        return out_.emplace_back(Finding{.kind = kind,
                                         .entity = entity_,
                                         .strength = strength,
                                         .effect = std::abs(shift.level - shift.usual),
                                         .onset_ms = shift_onset_ms(timeline, shift, windows_)});
    }

    /// Removes the effect of the traffic mix: more requests for an operation that was always slow are no slowdown.
    [[nodiscard]] Timeline duration_at_usual_mix() const {
        Timeline out = duration_;
        const double overall_mean = step_sum(duration_.baseline()) / step_sum(count_.baseline());
        for (const auto& [hash, operation] : rates_.operations) {
            const double count = step_sum(operation.count.baseline());
            if (count <= 0) continue;
            Timeline correction = operation.count;
            correction.scale(overall_mean - step_sum(operation.duration.baseline()) / count);
            out.add(correction);
        }
        return out;
    }

    [[nodiscard]] Timeline mean_seconds(const Timeline& duration) const {
        Timeline out = duration.divided_by(count_);
        out.scale(family_.seconds_per_unit);
        return out;
    }

    void compare_mean_latency() {
        const Timeline mean = mean_seconds(duration_);
        const LevelShift shift(mean);
        const LevelShift adjusted(mean_seconds(duration_at_usual_mix()));
        const double count = std::min(requests_.baseline, requests_.incident);
        const double strength = std::min(growth_strength(shift.high, shift.level, MEAN_LATENCY_FLOOR_S),
                                         growth_strength(adjusted.high, adjusted.level, MEAN_LATENCY_FLOOR_S)) *
                                count / (count + HALF_TRUSTED_REQUESTS);
        if (strength < METRIC_STRENGTH_MIN) return;
        Finding& finding = add(FindingKind::latency, strength, mean, shift);
        finding.summary = fmt::format("Requests to {} take {} on average, up from {}", entity_.name,
                                      format_seconds(shift.level), format_seconds(shift.usual));
        finding.evidence =
            promql_evidence(is_native() ? fmt::format("histogram_avg(sum({}))", rate_of(family_.distribution))
                                        : fmt::format("sum({}) / {}", rate_of(family_.duration_sum), count_query()));
    }

    /// Uses the lowest quantile from the median up, which depends least on single requests.
    void compare_quantile() {
        const auto found = rates_.quantiles.lower_bound("0.5");
        const auto quantile = found == rates_.quantiles.end() ? std::nullopt : parse_double(found->first);
        if (!quantile) return;
        Timeline seconds = found->second;
        seconds.scale(family_.seconds_per_unit);
        const LevelShift shift(seconds);
        const double strength =
            BARE_QUANTILE_WEIGHT *
            growth_strength(shift.high, shift.level, QUANTILE_LATENCY_FLOOR_S, 2 * chance_doublings(seconds, windows_));
        if (strength < METRIC_STRENGTH_MIN) return;
        Finding& finding = add(FindingKind::latency, strength, seconds, shift);
        finding.summary = fmt::format("The p{:g} latency of {} is {}, up from {}", *quantile * 100, entity_.name,
                                      format_seconds(shift.level), format_seconds(shift.usual));
        const std::string matcher = promql_matcher("quantile", "=", found->first);
        finding.evidence = promql_evidence("max(" + family_.distribution.with(matchers_).with(matcher).text() + ")");
    }

    void compare_errors() {
        Timeline failed;
        failed.values.fill(0);  // the series of a status appears with its first request
        failed.add(rates_.failures);
        const WindowTotals failures = integrate(failed, windows_);
        const Timeline ratio = failed.divided_by(count_);
        LevelShift shift(ratio);
        shift.level = std::min(1.0, std::max(shift.level, failures.incident / requests_.incident));
        shift.usual = failures.baseline / requests_.baseline;
        const double strength = growth_strength(std::max(shift.high, shift.usual), shift.level, ERROR_RATIO_FLOOR) *
                                failure_significance(failures, requests_);
        if (strength < METRIC_STRENGTH_MIN) return;
        Finding& finding = add(FindingKind::errors, strength, ratio, shift);
        finding.summary = fmt::format("{} of requests to {} fail, up from {}", format_percent(shift.level),
                                      entity_.name, format_percent(shift.usual));
        const std::string query = family_.failures.name.empty() ? count_query(rates_.failure_matchers)
                                                                : "sum(" + rate_of(family_.failures) + ")";
        finding.evidence = promql_evidence(query + " / " + count_query());
    }

    void compare_traffic() {
        Timeline rate = count_;
        const int64_t overdue_ms = windows_.end_ms - 2 * rate.interval_ms - EXPORT_DELAY_MS;
        for (size_t step = 0; step < Timeline::INCIDENT_STEPS; ++step) {
            double& value = rate.values[Timeline::BASELINE_STEPS + step];
            if (std::isnan(value) && incident_step_start_ms(step + 1, windows_) < overdue_ms) value = 0;
        }
        const int64_t shorter_ms =
            std::min(windows_.end_ms - windows_.start_ms, windows_.baseline_end_ms - windows_.baseline_start_ms);
        const double floor = TRAFFIC_FLOOR_REQUESTS * 1000 / static_cast<double>(shorter_ms);
        LevelShift shift(rate);
        shift.level = step_quantile(rate.incident(), 0.5);
        const double chance = chance_doublings(rate, windows_);
        const bool rises = shift.level > shift.usual;
        const double strength = rises
                                    ? growth_strength(shift.high, shift.level, floor, chance)
                                    : growth_strength(shift.level, step_quantile(rate.baseline(), 0.1), floor, chance);
        if (strength < METRIC_STRENGTH_MIN) return;
        Finding& finding = add(rises ? FindingKind::traffic_rise : FindingKind::traffic_drop, strength, rate, shift);
        finding.summary = fmt::format("The request rate of {} is {}/s, {} from {}/s", entity_.name,
                                      format_amount(shift.level), rises ? "up" : "down", format_amount(shift.usual));
        finding.evidence = promql_evidence(count_query());
    }

    const model::EntityRef& entity_;
    const RequestRates& rates_;
    const RequestFamily& family_;
    const std::string_view matchers_;
    const Windows& windows_;
    Timeline count_;
    Timeline duration_;
    WindowTotals requests_;
    std::vector<Finding> out_;
};

}  // namespace

std::vector<Finding> find_request_changes(const model::EntityRef& entity,
                                          const RequestRates& rates,
                                          const RequestFamily& family,
                                          std::string_view matchers,
                                          const Windows& windows) {
    return RequestComparison(entity, rates, family, matchers, windows).run();
}

}  // namespace belfry::insight
