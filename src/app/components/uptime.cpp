#include "app/components/uptime.h"

#include "alarm/rules/live_metrics.h"
#include "base/log.h"
#include "fleet/routes.h"
#include "ingest/logs/line_answer.h"
#include "resource/service.h"
#include "uptime/backtest_routes.h"
#include "uptime/monitor_names.h"
#include "uptime/result_log.h"
#include "uptime/routes.h"
#include "uptime/stats.h"

#include <algorithm>
#include <span>
#include <utility>

namespace belfry::app {
namespace {

constexpr int64_t UPTIME_EVALUATE_MS = 500;
constexpr int64_t UPTIME_REPUBLISH_MS = 10'000;
constexpr int64_t UPTIME_STORE_MS = 1'000;
constexpr int64_t UPTIME_SAMPLE_MS_MAX = 15'000;
constexpr int64_t NAME_CHECK_RETRY_MS = 60'000;
constexpr size_t RESULT_BATCH_LINES = 2'000;

}  // namespace

UptimeComponent::UptimeComponent(Shared& shared, Uses uses)
    : shared_(shared),
      uses_(uses),
      monitors_({shared.clock, uses.catalog.catalog(), uses.catalog.changes(), uses.registry,
                 [this] { return take_server_results(); }}),
      gauges_(uses.metrics.sink("fleet")) {}

void UptimeComponent::add_routes(http::Router& router) {
    uses_.catalog.resources().add(monitors_.resource_kind());
    fleet::add_heartbeat_route(router, uses_.registry, monitors_);
    uptime::add_monitor_routes(router, monitors_, shared_.clock);
    uptime::add_result_route(router, {monitors_.states(), uses_.logs.source(), shared_.clock, shared_.config.query});
    uptime::add_backtest_routes(router, {.monitors = monitors_,
                                         .logs = uses_.logs.source(),
                                         .clock = shared_.clock,
                                         .limits = shared_.config.query,
                                         .allow_networks = shared_.config.notify.allow_networks,
                                         .deny_networks = shared_.config.notify.deny_networks});
}

void UptimeComponent::add_status(api::StatusFacts& out) const {
    const std::lock_guard lock(mutex_);
    // Only a warning, because the cause has its own health check.
    if (!store_error_.empty())
        out.problems.push_back({.sentence = "The results of uptime monitors cannot be stored: " + store_error_,
                                .check = model::HealthCheck::collection,
                                .subject = "uptime"});
}

std::shared_ptr<const catalog::Documents> UptimeComponent::documents() const {
    return uses_.catalog.catalog().snapshot()->documents(uptime::Monitor::KIND);
}

void UptimeComponent::mask_stored_names() {
    if (shared_.clock.monotonic_ms() < next_name_check_ms_) return;
    const Status masked =
        uptime::mask_stored_monitor_names(uses_.catalog.resources(), *uses_.catalog.catalog().snapshot());
    next_name_check_ms_ = masked.ok() ? INT64_MAX : shared_.clock.monotonic_ms() + NAME_CHECK_RETRY_MS;
    if (!masked.ok())
        log_warn("uptime", "cannot remove a URL's query from a name", {{"error", masked.error().message}});
}

void UptimeComponent::every_second() {
    mask_stored_names();
    if (evaluation_thread_ || documents()->empty()) return;
    evaluation_thread_.emplace("uptime", UPTIME_EVALUATE_MS, [this] { evaluate(); });
    storage_thread_.emplace("uptime-store", UPTIME_STORE_MS, [this] { store(false); });
}

std::vector<uptime::CheckResult> UptimeComponent::take_server_results() {
    std::vector<uptime::CheckResult> out = runner_.backlog(uptime::MonitorRunner::BACKLOG_MAX);
    if (!out.empty()) runner_.acknowledge(out.back().sequence);
    return out;
}

void UptimeComponent::evaluate() {
    if (!shared_.leadership.may_act()) return;
    if (const auto current = documents(); std::exchange(assigned_, current) != current) {
        std::vector<uptime::Monitor> local = monitors_.assigned_to(std::nullopt, uptime::SERVER_LOCATION);
        for (uptime::Monitor& monitor : local) {
            monitor.allow_networks = shared_.config.notify.allow_networks;
            monitor.deny_networks = shared_.config.notify.deny_networks;
        }
        runner_.assign(local);
    }
    const bool republishes = shared_.clock.monotonic_ms() >= next_publish_ms_;
    if (republishes) next_publish_ms_ = shared_.clock.monotonic_ms() + UPTIME_REPUBLISH_MS;
    for (const uptime::StateSnapshot& snapshot : monitors_.states().take_snapshots(republishes)) {
        uptime::LiveSeries series = uptime::live_series(snapshot);
        shared_.live_metrics->publish(snapshot.tenant, uptime::UP_METRIC, std::move(series.up));
        shared_.live_metrics->publish(snapshot.tenant, uptime::UNKNOWN_METRIC, std::move(series.unknown));
    }
}

void UptimeComponent::store(bool is_final) {
    if (!shared_.leadership.may_act()) return;
    const int64_t now_ms = shared_.clock.monotonic_ms();
    const bool is_due = is_final || now_ms >= next_sample_ms_;
    Status done = store_results();
    if (is_due) {
        next_sample_ms_ = now_ms + std::min(shared_.config.fleet.heartbeat_ms(), UPTIME_SAMPLE_MS_MAX);
        for (const Status& step : {store_gauges(), monitors_.save_outages()})
            if (!step.ok()) done = step;
    }
    if (done.ok() && !is_due) return;
    std::unique_lock lock(mutex_);
    const bool was_failing = !std::exchange(store_error_, done.ok() ? "" : done.error().message).empty();
    lock.unlock();
    if (!done.ok() && !was_failing)
        log_warn("uptime", "cannot store the results of monitors", {{"error", done.error().message}});
}

Status UptimeComponent::store_results() {
    for (uptime::MonitorResult& result : monitors_.states().take_results()) {
        uptime::ResultCount& count = counts_[result.monitor->id];
        ++(result.error.empty() ? count.successes : count.failures);
        std::vector<uptime::MonitorResult>& waiting = unstored_[result.monitor->tenant];
        if (waiting.size() < uptime::StateTracker::RESULTS_MAX)
            waiting.push_back(std::move(result));
        else
            uptime::uptime_dropped_results_total.add();
    }
    Status out;
    for (auto& [tenant, results] : unstored_)
        if (Status written = write_lines(tenant, results); !written.ok()) out = std::move(written);
    std::erase_if(unstored_, [](const auto& entry) { return entry.second.empty(); });
    return out;
}

/// Leaves the results that need a retry in `results`.
Status UptimeComponent::write_lines(const std::string& tenant, std::vector<uptime::MonitorResult>& results) {
    while (!results.empty()) {
        const auto batch = std::span(results).first(std::min(results.size(), RESULT_BATCH_LINES));
        ingest::LineBuilder lines = uses_.logs.writer().begin(tenant);
        for (const uptime::MonitorResult& result : batch) {
            uptime::ResultLine line = uptime::line_of(result);
            for (model::Label& label : line.stream)
                label.value = lines.keep(std::string(label.value));
            lines.begin_stream(std::move(line.stream));
            lines.add(result.time_ms * 1'000'000, lines.keep(std::move(line.text)));
            for (auto& [name, value] : line.fields)
                lines.add_label(name, lines.keep(std::move(value)));
        }
        const ingest::LineOutcome outcome = TRY(uses_.logs.writer().write(std::move(lines)));
        results.erase(results.begin(), results.begin() + std::ssize(batch));
        uptime::uptime_dropped_results_total.add(outcome.refused);
        if (outcome.refused > 0) return make_error(Code::invalid, "{}", ingest::describe_refusals(outcome));
    }
    return {};
}

Status UptimeComponent::store_gauges() {
    fleet::Gauges current;
    monitors_.add_gauges(current, std::exchange(counts_, {}));
    return gauges_.write(std::move(current), shared_.clock.now_ms());
}

void UptimeComponent::stop() {
    const bool was_running = storage_thread_.has_value();
    evaluation_thread_.reset();
    storage_thread_.reset();
    runner_.assign({});
    if (was_running) store(true);
}

}  // namespace belfry::app
