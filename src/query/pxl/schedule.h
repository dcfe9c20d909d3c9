#pragma once

#include "base/result.h"
#include "query/pxl/plan.h"

#include <cstdint>
#include <vector>

namespace belfry::pxl {

/// A node of a plan with the physical decisions about it.
struct ScheduledNode {
    const Node* node = nullptr;
    std::vector<size_t> inputs;  // indexes in `Schedule::nodes`
    size_t build_input = 1;      // of a join
    bool order_needed = false;   // some consumer depends on the order of the rows
    uint64_t rows_needed = 0;    // no consumer reads more rows than this
    bool needed = false;         // false if all of its consumers read a copy instead
    bool repeated = false;       // a scan that occurs several times
};

struct ScheduledOutput {
    size_t output = 0;  // index in `Plan::outputs`
    size_t node = 0;
};

/// How to run some outputs of a plan, which outlives this.
struct Schedule {
    std::vector<ScheduledNode> nodes;  // after their inputs; each once, except for copies on the probe side of a join
    std::vector<size_t> sources;       // in the order to read them: the build side of a join before its probe side
    std::vector<ScheduledOutput> outputs;
};

/// Schedules either the streaming outputs or the others.
[[nodiscard]] Result<Schedule> schedule_plan(const Plan& plan, bool streaming);

}  // namespace belfry::pxl
