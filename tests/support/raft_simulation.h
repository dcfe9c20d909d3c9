#pragma once

#include "raft/core.h"

#include <optional>
#include <string>

namespace belfry::tests {

/// One seed is one schedule of kills, cuts, slow disks and slow links, in simulated time, for the cores of a cluster.
struct RaftSchedule {
    uint64_t seed = 1;
    int nodes = 3;
    int64_t trouble_ms = 12'000;  // then all is mended, and the nodes must agree
    bool members = false;         // three of the nodes begin; members come and go
    bool moves = false;           // leadership is moved by hand
    bool sparse = false;          // seconds pass between writes
    bool hot = false;             // new leaders die or are cut off soon
    bool one_dead = false;        // one node does not come back; with `members`, it is lost early
    cluster::RaftGuards guards;
    bool prints = false;  // what happens
};

/// What went wrong, with the simulated time; nothing when each invariant held after each step.
[[nodiscard]] std::optional<std::string> run(const RaftSchedule& schedule);

}  // namespace belfry::tests
