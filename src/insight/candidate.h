#pragma once

#include "insight/findings.h"
#include "insight/topology.h"

#include <initializer_list>
#include <optional>
#include <vector>

namespace belfry::insight {

/// A set of finding kinds.
class KindSet {
  public:
    constexpr KindSet(std::initializer_list<FindingKind> kinds) {
        for (const FindingKind kind : kinds)
            bits_ |= 1U << static_cast<unsigned>(kind);
    }
    [[nodiscard]] constexpr bool contains(FindingKind kind) const {
        return (bits_ & (1U << static_cast<unsigned>(kind))) != 0;
    }
    [[nodiscard]] constexpr KindSet operator|(KindSet other) const {
        other.bits_ |= bits_;
        return other;
    }

  private:
    uint32_t bits_ = 0;
};

inline constexpr KindSet LATENCY_KINDS = {FindingKind::latency, FindingKind::self_time, FindingKind::network};
inline constexpr KindSet FAILURE_KINDS = {FindingKind::errors, FindingKind::own_errors, FindingKind::error_logs,
                                          FindingKind::unreachable};
inline constexpr KindSet BEHAVIOR_KINDS = {FindingKind::missing_calls, FindingKind::missing_logs,
                                           FindingKind::extra_calls, FindingKind::new_logs, FindingKind::traffic_drop};
inline constexpr KindSet RESOURCE_KINDS = {FindingKind::resource_usage, FindingKind::saturation};
inline constexpr KindSet OUTAGE_KINDS = {FindingKind::down, FindingKind::crash};
inline constexpr KindSet DEGRADATION_KINDS = LATENCY_KINDS | FAILURE_KINDS;
inline constexpr KindSet SYMPTOM_KINDS = DEGRADATION_KINDS | BEHAVIOR_KINDS | KindSet{FindingKind::attribute};
inline constexpr KindSet STATE_KINDS =
    RESOURCE_KINDS | OUTAGE_KINDS | KindSet{FindingKind::change, FindingKind::traffic_rise};

struct WeightedFinding {
    const Finding* finding = nullptr;
    double weight = 0;                     // from 0 to 1: how much it says that the candidate is a cause
    const Finding* consequence = nullptr;  // of a state change
};

/// A node of the topology as a possible cause. It borrows the findings.
struct Candidate {
    std::vector<WeightedFinding> findings;
    std::set<size_t> saturated_places;  // where it is the noisy neighbor

    /// The finding of these kinds with the largest weight; an empty one if there is none.
    [[nodiscard]] WeightedFinding heaviest(KindSet kinds) const;
    /// The largest strength, whether or not the finding is an effect of something else.
    [[nodiscard]] double strength(KindSet kinds) const;
    /// From 0 to 1. Related findings count once, and independent ones add up.
    [[nodiscard]] double score() const;
    /// Without a confidence. It has at least one finding. It prefers to cite the calls of `callers`.
    [[nodiscard]] Cause describe(const model::EntityRef& entity, const std::set<model::EntityRef>& callers) const;
};

}  // namespace belfry::insight
