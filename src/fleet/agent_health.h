#pragma once

#include "fleet/heartbeat.h"

namespace belfry::fleet {

struct AgentView;

/// A heartbeat can take ten seconds to arrive. The alarm "Agent's clock is wrong" has the same threshold.
inline constexpr int64_t CLOCK_SKEW_MS_MAX = 30'000;

/// Why an agent's data is missing or wrong although its heartbeats arrive.
struct AgentIssue {
    std::string_view kind;
    std::string message;
};
/// Causes come before their effects.
[[nodiscard]] std::vector<AgentIssue> issues_of(const AgentView& view);

/// Turns an agent's lifetime count of rejected items into that of the current episode. One thread.
class RejectionTracker {
  public:
    /// Sets the heartbeat's rejection fields. On entry, `rejection` quotes the server's last one.
    void report(uint64_t rejected_total, int64_t monotonic_ms, Heartbeat& heartbeat);

    static constexpr int64_t QUIET_MS = 300'000;  // without a rejection; ends an episode

  private:
    uint64_t total_ = 0;
    uint64_t total_before_episode_ = 0;
    int64_t last_rejection_ms_ = 0;
    std::string reason_;  // the episode's first, because it becomes a label
};

}  // namespace belfry::fleet
