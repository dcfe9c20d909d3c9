#pragma once

#include "base/clock.h"
#include "fleet/heartbeat.h"
#include "uptime/check_result.h"
#include "uptime/check_schedule.h"
#include "uptime/checker.h"
#include "uptime/fiber_loop.h"
#include "uptime/monitor.h"

#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace belfry::uptime {

/// Runs the monitors of one location, and keeps their results until they are acknowledged. All checks share one thread, which
/// starts with the first monitor. Any thread.
class MonitorRunner {
  public:
    /// `clock` outlives this.
    explicit MonitorRunner(Clock& clock) : clock_(clock), checker_(clock), loop_(clock) {}
    ~MonitorRunner();
    MonitorRunner(const MonitorRunner&) = delete;
    MonitorRunner& operator=(const MonitorRunner&) = delete;

    /// Starts new and changed monitors, and stops all others.
    void assign(const std::vector<Monitor>& monitors);
    /// The latest result of each monitor.
    [[nodiscard]] std::vector<CheckResult> results() const;
    /// The oldest results that have not been acknowledged, in order.
    [[nodiscard]] std::vector<CheckResult> backlog(size_t count_max) const;
    /// Adds the latest results and a batch of the backlog to an agent's heartbeat.
    void report(fleet::Heartbeat& heartbeat) const;
    /// Removes the results up to and including `sequence` from the backlog.
    void acknowledge(int64_t sequence);

    static constexpr int64_t CONFIRM_MS = Monitor::DEFAULT_RETRY_INTERVAL_MS;
    static constexpr size_t BACKLOG_MAX = 20'000;  // then the oldest result is dropped

  private:
    struct Scheduled {
        Monitor monitor;
        CheckSchedule schedule;
        FiberLoop::Id fiber = 0;  // of its last check
        bool is_stopped = false;
    };
    struct Completed {
        CheckResult result;
        int64_t at_ms = 0;  // monotonic
    };

    void run();
    void apply(std::vector<Monitor> monitors);
    void start_check(Scheduled& scheduled);
    void complete(Scheduled& scheduled, CheckResult result);
    [[nodiscard]] CheckResult with_age(const Completed& completed) const;

    Clock& clock_;
    // Only the thread uses the next four.
    const Checker checker_;
    FiberLoop loop_;
    std::map<std::string, Scheduled> scheduled_;     // by monitor ID
    std::set<std::pair<int64_t, std::string>> due_;  // the monitors without a check in flight
    std::atomic<bool> is_stopping_ = false;
    mutable std::mutex mutex_;                      // guards all below
    std::optional<std::vector<Monitor>> assigned_;  // not applied yet
    std::map<std::string, Completed> latest_;
    std::deque<Completed> backlog_;
    int64_t sequence_ = 0;
    std::thread thread_;
};

}  // namespace belfry::uptime
