#include "api/belfry/slo/slo.h"

#include "api/belfry/service_queries.h"
#include "model/entity.h"
#include "model/service_metrics.h"
#include "query/promql/print.h"

#include <utility>

namespace belfry::api {
namespace {

constexpr int MONITOR_SAMPLES_PER_MINUTE = 4;

std::string slo_matchers(const Slo& slo) {
    return fmt::format("{},{},{}", matcher_for(model::ENTITY_SERVICE_LABEL, slo.service),
                       matcher_for(model::ENTITY_NAMESPACE_LABEL, slo.name_space),
                       matcher_for(model::ENTITY_ENVIRONMENT_LABEL, slo.environment));
}

SloEvents slow_requests(const Slo& slo, const std::string& histograms) {
    const std::string total = fmt::format("histogram_count(sum({}))", histograms);
    const double seconds = static_cast<double>(slo.latency_ms) / 1e3;
    return {fmt::format("round(histogram_fraction({}, +Inf, sum({})) * {})", seconds, histograms, total), total};
}

}  // namespace

Slo Slo::read(std::string resource_name, const JsonView& fields) {
    return {.name = std::move(resource_name),
            .service = fields.string_or("service", ""),
            .name_space = fields.string_or("namespace", ""),
            .environment = fields.string_or("environment", ""),
            .monitor = fields.string_or("monitor", ""),
            .latency_ms = fields.int_or("latency_ms", 0),
            .objective = fields.double_or("objective", 0),
            .period_days = fields.int_or("period_days", 30),
            .has_alarms = fields.bool_or("alarms", true)};
}

std::string Slo::subject() const {
    if (!monitor.empty()) return monitor;
    return model::EntityRef{model::EntityType::service, service, name_space, environment}.display_name();
}

std::string Slo::objective_in_words() const {
    std::string good = monitor.empty() ? "of requests succeed" : "uptime";
    if (latency_ms > 0) good = "of requests finish within " + promql::print_duration_ms(latency_ms);
    return fmt::format("{:.8g} % {} over {} days", objective, good, period_days);
}

SloEvents Slo::recent_events(int64_t window_ms) const {
    const std::string window = promql::print_duration_ms(window_ms);
    if (!monitor.empty()) {
        // The state after retries and the vote of all locations. A paused monitor has no samples.
        const std::string samples = fmt::format("belfry_monitor_up{{{}}}[{}]", matcher_for("monitor", monitor), window);
        return {
            fmt::format("(sum(count_over_time({0}) - sum_over_time({0})) / {1})", samples, MONITOR_SAMPLES_PER_MINUTE),
            fmt::format("(sum(count_over_time({})) / {})", samples, MONITOR_SAMPLES_PER_MINUTE)};
    }
    if (latency_ms > 0) {
        const model::LatencyRollup& rollup = window_ms < SLO_DAY_MS ? model::MINUTE_ROLLUP : model::QUARTER_ROLLUP;
        return slow_requests(*this,
                             fmt::format("sum_over_time({}{{{}}}[{}])", rollup.metric, slo_matchers(*this), window));
    }
    const auto requests = [&](std::string_view outcome) {
        return fmt::format("sum(increase({}{{{},{}}}[{}] anchored))", model::SERVICE_REQUESTS_METRIC,
                           slo_matchers(*this), outcome, window);
    };
    // Timeouts stay visible on a connection whose statuses are hidden, so the known outcomes are not a fair sample.
    const std::string all = requests(R"(outcome!="")");
    const std::string known = requests(R"(outcome!="unknown")");
    return {requests(R"(outcome="error")"), fmt::format("({} * ({} > bool 0))", all, known),
            fmt::format("({} >= {} / 2)", known, all)};
}

SloEvents Slo::events_in(model::TimeRange range) const {
    if (latency_ms == 0) return recent_events(range.to_ms - range.from_ms);
    const std::string histograms = latency_rollup_query(slo_matchers(*this), range);
    return histograms.empty() ? SloEvents() : slow_requests(*this, histograms);
}

}  // namespace belfry::api
