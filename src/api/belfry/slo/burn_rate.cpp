#include "api/belfry/slo/burn_rate.h"

#include "alarm/rules/alarm_outbox.h"
#include "query/literal.h"
#include "query/promql/print.h"

#include <algorithm>

namespace belfry::api {
namespace {

/// From "Alerting on SLOs" in Google's SRE Workbook. The short window ends an alarm soon after the repair.
struct BurnWindow {
    double budget_share = 0;
    int64_t long_ms = 0;
    int64_t short_ms = 0;
};
constexpr BurnWindow HOUR_BURN{0.02, 3'600'000, 300'000};
constexpr BurnWindow SIX_HOUR_BURN{0.05, 21'600'000, 1'800'000};
constexpr BurnWindow THREE_DAY_BURN{0.1, 3 * SLO_DAY_MS, 21'600'000};
constexpr int BAD_EVENTS_MIN = 3;  // with little traffic, a single failure exceeds any threshold

double burn_threshold(const Slo& slo, const BurnWindow& window) {
    const double budget = slo.budget_ratio();
    const double factor =
        window.budget_share * static_cast<double>(slo.period_days * SLO_DAY_MS) / static_cast<double>(window.long_ms);
    // A rate that meets the objective never fires, and a total outage always does.
    return std::clamp(factor * budget, budget, (1 + budget) / 2);
}

std::string long_burn_condition(const Slo& slo, const BurnWindow& window) {
    const SloEvents longer = slo.recent_events(window.long_ms);
    return fmt::format("({} >= {}) / {} > {:.6g}", longer.bad, BAD_EVENTS_MIN, longer.total,
                       burn_threshold(slo, window));
}

/// The share of bad events in the short window, while both windows exceed the threshold.
/// A 30-minute average understates a new failure, so a higher share in the last five minutes replaces it.
std::string burn_condition(const Slo& slo, const BurnWindow& window) {
    const SloEvents recent = slo.recent_events(window.short_ms);
    std::string share = fmt::format("{} / {} > {:.6g}", recent.bad, recent.total, burn_threshold(slo, window));
    if (window.short_ms == SIX_HOUR_BURN.short_ms) {
        const SloEvents latest = slo.recent_events(HOUR_BURN.short_ms);
        share = fmt::format("({0} / {1} > ({2}) or {2})", latest.bad, latest.total, share);
    }
    return fmt::format("({} and {})", share, long_burn_condition(slo, window));
}

std::string burn_threshold_in_words(const Slo& slo, const BurnWindow& window) {
    return fmt::format("{:.4g} % over both {} and {}", 100 * burn_threshold(slo, window),
                       promql::print_duration_ms(window.long_ms), promql::print_duration_ms(window.short_ms));
}

std::string burn_description(const Slo& slo, const std::string& thresholds) {
    std::string_view measure = "the error rate";
    if (slo.latency_ms > 0) measure = "the share of slow requests";
    if (!slo.monitor.empty()) measure = "downtime";
    return fmt::format("Objective: {}. Fires when {} exceeds {}.", slo.objective_in_words(), measure, thresholds);
}

/// Labels and annotations are templates.
std::string template_literal(const std::string& text) {
    if (text.find('{') == std::string::npos) return text;
    std::string out = "{{ ";
    query::append_quoted(out, text);
    return out + " }}";
}

std::string burn_summary(const Slo& slo, std::string_view pace) {
    const std::string share = "{{ $value | humanizePercentage }}";
    std::string symptom = share + " of recent requests failed";
    if (slo.latency_ms > 0)
        symptom = share + " of recent requests took over " + promql::print_duration_ms(slo.latency_ms);
    if (!slo.monitor.empty()) symptom = "it was recently down " + share + " of the time";
    return template_literal(slo.subject()) + "{{ if gt $value 0.0 }} is burning its error budget " + std::string(pace) +
           ": " + symptom + "{{ else }} is not burning its error budget " + std::string(pace) + "{{ end }}.";
}

/// Its value is 0 while `condition` is empty. Without events in `quiet_ms`, it has no value and keeps its state.
catalog::AlarmDefinition burn_alarm(const Slo& slo,
                                    const catalog::Document& document,
                                    std::string_view speed,
                                    const std::string& condition,
                                    int64_t quiet_ms) {
    catalog::AlarmDefinition out;
    out.id = alarm::stable_uuid({SLO_KIND, document.id, speed});
    out.tenant = document.tenant;
    out.name = fmt::format("SLO {}: {} burn", slo.name, speed);
    out.language = catalog::AlarmLanguage::promql;
    const SloEvents quiet = slo.recent_events(quiet_ms);
    out.expression =
        fmt::format("({} or 0 * ({} > 0)) > 0", condition, quiet.conclusive.empty() ? quiet.total : quiet.conclusive);
    out.no_data = catalog::NoData::keep;
    const model::Dimensions labels = {{"environment", slo.environment},
                                      {"monitor", slo.monitor},
                                      {"service", slo.service},
                                      {"service_namespace", slo.name_space},
                                      {"slo", slo.name}};
    for (const auto& [label, value] : labels)
        if (!value.empty()) out.labels.emplace_back(label, template_literal(value));
    return out;
}

}  // namespace

std::array<catalog::AlarmDefinition, 2> burn_rate_alarms(const Slo& slo, const catalog::Document& document) {
    const std::string is_fast =
        fmt::format("({} or {})", burn_condition(slo, HOUR_BURN), burn_condition(slo, SIX_HOUR_BURN));
    catalog::AlarmDefinition fast = burn_alarm(slo, document, "fast", is_fast, HOUR_BURN.short_ms);
    fast.description = burn_description(
        slo, burn_threshold_in_words(slo, HOUR_BURN) + ", or " + burn_threshold_in_words(slo, SIX_HOUR_BURN));
    fast.severity = model::Severity::critical;
    fast.annotations = {{"summary", burn_summary(slo, "fast")},
                        {"unit", "ratio"},
                        {"what_to_do", "Act now: check recent changes, and roll back if one is the cause."}};

    // One outage sends one message, although it stays in both windows of the slow burn for six hours.
    const std::string is_slow = fmt::format("({} unless ({} or {}))", burn_condition(slo, THREE_DAY_BURN),
                                            burn_condition(slo, HOUR_BURN), long_burn_condition(slo, SIX_HOUR_BURN));
    catalog::AlarmDefinition slow = burn_alarm(slo, document, "slow", is_slow, SIX_HOUR_BURN.short_ms);
    slow.description = burn_description(slo, burn_threshold_in_words(slo, THREE_DAY_BURN) + ", without a fast burn");
    slow.severity = model::Severity::low;
    slow.interval_ms = 300'000;
    slow.for_ms = 900'000;
    slow.annotations = {
        {"summary", burn_summary(slo, "steadily")},
        {"unit", "ratio"},
        {"what_to_do", "Investigate by the next working day. At this rate, the objective will be missed."}};
    return {fast, slow};
}

}  // namespace belfry::api
