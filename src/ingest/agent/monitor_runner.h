#pragma once

#include "fleet/heartbeat.h"
#include "fleet/monitor.h"
#include "ingest/agent/runner.h"

#include <map>
#include <memory>
#include <mutex>
#include <vector>

namespace belfry::ingest::agent {

/// Runs the uptime monitors of one location as checks, and keeps the latest result of each. Any thread.
class MonitorRunner {
  public:
    /// A check that hangs may outlive this, but not `clock`.
    explicit MonitorRunner(Clock& clock) : clock_(clock) {}
    ~MonitorRunner();
    MonitorRunner(const MonitorRunner&) = delete;
    MonitorRunner& operator=(const MonitorRunner&) = delete;

    /// Starts new and changed monitors, and stops all others.
    void assign(const std::vector<fleet::Monitor>& monitors);
    [[nodiscard]] std::vector<fleet::CheckResult> results() const;

    /// A location reports "down" only if a second check, this much later, fails too.
    static constexpr int64_t CONFIRM_MS = 10'000;

    struct Latest;

  private:
    struct Running {
        int64_t revision = 0;
        std::shared_ptr<Latest> latest;
        std::unique_ptr<CheckRunner> runner;
    };
    [[nodiscard]] Running start(const fleet::Monitor& monitor);

    Clock& clock_;
    mutable std::mutex mutex_;                // guards running_
    std::map<std::string, Running> running_;  // by monitor ID
};

}  // namespace belfry::ingest::agent
