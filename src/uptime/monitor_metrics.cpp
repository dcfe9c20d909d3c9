#include "uptime/monitor_metrics.h"

#include "http/url.h"

#include <algorithm>

namespace belfry::uptime {
namespace {

/// A heartbeat monitor that waits for a ping has no state either, but it is running.
bool is_not_running(const Monitor& monitor, std::optional<bool> up) {
    return monitor.enabled && !up && (monitor.type != Monitor::Type::heartbeat || !monitor.schedule_error.empty());
}

/// The target's host is alive, so "Host is down" must not cover this failure.
bool has_responded(std::string_view reason) {
    return std::ranges::any_of(std::array{"HTTP status", "does not contain", "certificate", "redirect"},
                               [reason](const char* words) { return reason.find(words) != std::string_view::npos; });
}

model::Dimensions monitor_annotations(const Monitor& monitor, const Verdict& verdict) {
    std::string summary = monitor.name;
    // The query can hold a token.
    const std::string target = monitor.target.substr(0, monitor.target.find('?'));
    if (!target.empty() && target != monitor.name) summary += fmt::format(" ({})", target);
    summary += fmt::format(" {}: {}", verdict.up ? "is down" : "is not being checked", verdict.reason);
    if (!verdict.locations.empty()) summary += fmt::format(" (checked from {})", verdict.locations);
    model::Dimensions out;  // ordered by name
    if (!target.empty() && !has_responded(verdict.reason)) out.emplace_back("host", monitor.server().host);
    out.emplace_back("page", "/uptime?sel=" + http::percent_encode(monitor.id));
    out.emplace_back("summary", std::move(summary));
    return out;
}

}  // namespace

LiveSeries live_series(const StateSnapshot& snapshot) {
    LiveSeries out;
    for (const auto& [monitor, verdict] : snapshot.monitors) {
        if (is_not_running(*monitor, verdict.up) && !verdict.is_retrying)
            out.unknown.push_back({{{"monitor", monitor->name}}, 1, monitor_annotations(*monitor, verdict)});
        if (!verdict.up) continue;
        out.up.push_back({{{"monitor", monitor->name}, {"type", std::string(monitor->type_name())}},
                          verdict.up == true ? 1.0 : 0.0});
        if (verdict.up == false) out.up.back().annotations = monitor_annotations(*monitor, verdict);
    }
    return out;
}

void add_monitor_gauges(fleet::Gauges& out, const MonitorStatus& status, const ResultCounts& counts) {
    const Monitor& monitor = status.monitor;
    const auto set = [&](std::string_view metric, model::Label label, auto value) {
        out.set(monitor.tenant, metric, {{"monitor", monitor.name}, label}, static_cast<double>(value));
    };
    if (status.up) set(UP_METRIC, {"type", monitor.type_name()}, *status.up);
    if (is_not_running(monitor, status.up) && !judge_locations(status.locations, false).is_retrying)
        set(UNKNOWN_METRIC, {}, 1);
    if (const auto found = counts.find(monitor.id); monitor.enabled || found != counts.end()) {
        const ResultCount count = found == counts.end() ? ResultCount() : found->second;
        set("belfry_monitor_results", {"result", "success"}, count.successes);
        set("belfry_monitor_results", {"result", "failure"}, count.failures);
    }
    int64_t expiry_ms = INT64_MAX;
    for (const LocationStatus& location : status.locations) {
        const CheckResult& result = location.result;
        const model::Label label{"location", location.location};
        if (result.up) set("belfry_monitor_location_up", label, *result.up);
        if (location.has_result && result.error.empty())
            set("belfry_monitor_duration_seconds", label, static_cast<double>(result.duration_us) / 1e6);
        if (result.certificate_days) set("belfry_monitor_certificate_days", label, *result.certificate_days);
        if (result.certificate_expiry_ms != 0) expiry_ms = std::min(expiry_ms, result.certificate_expiry_ms);
    }
    if (expiry_ms != INT64_MAX) set("belfry_monitor_certificate_expiry_seconds", {}, expiry_ms / 1'000);
}

}  // namespace belfry::uptime
