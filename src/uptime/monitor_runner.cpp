#include "uptime/monitor_runner.h"

#include "uptime/stats.h"

#include <pthread.h>
#include <sys/resource.h>

#include <algorithm>
#include <utility>

namespace belfry::uptime {
namespace {

constexpr int64_t RUNNER_IDLE_MS = 5'000;
constexpr int64_t LATE_CHECK_MS = 5'000;

/// Each check in flight has a socket, and half of the descriptors are left for everything else.
size_t raise_concurrency_limit() {
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    const rlimit raised{limit.rlim_max, limit.rlim_max};
    if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
    return std::clamp<size_t>(limit.rlim_cur / 2, 1, MONITORS_MAX);
}

}  // namespace

MonitorRunner::~MonitorRunner() {
    is_stopping_ = true;
    loop_.wake();
    if (thread_.joinable()) thread_.join();
}

void MonitorRunner::assign(const std::vector<Monitor>& monitors) {
    const std::lock_guard lock(mutex_);
    assigned_ = monitors;
    if (!thread_.joinable() && !monitors.empty()) thread_ = std::thread(&MonitorRunner::run, this);
    loop_.wake();
}

void MonitorRunner::run() {
    ::pthread_setname_np(::pthread_self(), "uptime-checks");
    const size_t in_flight_max = raise_concurrency_limit();
    const auto idle_ms = [&] {
        if (due_.empty() || loop_.size() >= in_flight_max) return RUNNER_IDLE_MS;
        return std::min(RUNNER_IDLE_MS, due_.begin()->first - clock_.monotonic_ms());
    };
    while (!is_stopping_) {
        std::unique_lock lock(mutex_);
        std::optional<std::vector<Monitor>> assigned = std::exchange(assigned_, std::nullopt);
        lock.unlock();
        if (assigned) apply(*std::move(assigned));
        // One start per round, so that under overload new checks are late, and running ones do not time out.
        if (idle_ms() <= 0) start_check(scheduled_.at(due_.extract(due_.begin()).value().second));
        loop_.run_once(idle_ms());
    }
    apply({});
}

void MonitorRunner::apply(std::vector<Monitor> monitors) {
    std::map<std::string, Scheduled> before = std::exchange(scheduled_, {});
    for (const Monitor& monitor : monitors) {
        const auto known = before.find(monitor.id);
        if (known != before.end() && known->second.monitor.revision == monitor.revision)
            scheduled_.insert(before.extract(known));
    }
    for (auto& [id, stopped] : before) {
        stopped.is_stopped = true;
        loop_.cancel(stopped.fiber);
        due_.erase({stopped.schedule.due_ms(), id});
        const std::lock_guard lock(mutex_);
        latest_.erase(id);
    }
    const size_t starting_count = monitors.size() - scheduled_.size();
    for (Monitor& monitor : monitors) {
        if (monitor.type == Monitor::Type::heartbeat || scheduled_.contains(monitor.id)) continue;
        const CheckSchedule schedule(monitor, clock_.monotonic_ms(), starting_count);
        const std::string id = monitor.id;
        due_.emplace(schedule.due_ms(), id);
        scheduled_.emplace(id, Scheduled{std::move(monitor), schedule});
    }
}

void MonitorRunner::start_check(Scheduled& scheduled) {
    if (clock_.monotonic_ms() - scheduled.schedule.due_ms() > LATE_CHECK_MS) uptime_late_checks_total.add();
    const Result<FiberLoop::Id> fiber =
        loop_.spawn([this, &scheduled] { complete(scheduled, checker_.check(scheduled.monitor)); });
    if (fiber.ok())
        scheduled.fiber = *fiber;
    else
        complete(scheduled, {.monitor = scheduled.monitor.id,
                             .revision = scheduled.monitor.revision,
                             .error = fiber.error().message,
                             .has_run = false});
}

void MonitorRunner::complete(Scheduled& scheduled, CheckResult result) {
    if (scheduled.is_stopped) return;
    const int64_t now_ms = clock_.monotonic_ms();
    scheduled.schedule.complete(scheduled.monitor, result, now_ms);
    due_.emplace(scheduled.schedule.due_ms(), result.monitor);
    uptime_checks_total.add();
    const std::lock_guard lock(mutex_);
    Completed& latest = latest_[result.monitor];
    // A failed connection must not resolve an alarm about the certificate.
    if (!result.error.empty() && result.certificate_expiry_ms == 0)
        result.certificate_expiry_ms = latest.result.certificate_expiry_ms;
    result.sequence = ++sequence_;
    latest = {std::move(result), now_ms};
    backlog_.push_back(latest);
    if (backlog_.size() <= BACKLOG_MAX) return;
    backlog_.pop_front();
    uptime_dropped_results_total.add();
}

CheckResult MonitorRunner::with_age(const Completed& completed) const {
    CheckResult out = completed.result;
    out.age_ms = clock_.monotonic_ms() - completed.at_ms;
    return out;
}

std::vector<CheckResult> MonitorRunner::results() const {
    std::vector<CheckResult> out;
    const std::lock_guard lock(mutex_);
    out.reserve(latest_.size());
    for (const auto& entry : latest_)
        out.push_back(with_age(entry.second));
    return out;
}

std::vector<CheckResult> MonitorRunner::backlog(size_t count_max) const {
    std::vector<CheckResult> out;
    const std::lock_guard lock(mutex_);
    while (out.size() < std::min(count_max, backlog_.size()))
        out.push_back(with_age(backlog_[out.size()]));
    return out;
}

void MonitorRunner::report(fleet::Heartbeat& heartbeat) const {
    heartbeat.monitor_protocol = MONITOR_PROTOCOL;
    // The server skips results that are older than one it has seen, so `checks` must never be ahead of `results`.
    heartbeat.checks = results();
    heartbeat.results = backlog(fleet::HEARTBEAT_RESULTS_MAX);
    if (heartbeat.results.size() == fleet::HEARTBEAT_RESULTS_MAX) heartbeat.checks.clear();
}

void MonitorRunner::acknowledge(int64_t sequence) {
    const std::lock_guard lock(mutex_);
    while (!backlog_.empty() && backlog_.front().result.sequence <= sequence)
        backlog_.pop_front();
}

}  // namespace belfry::uptime
