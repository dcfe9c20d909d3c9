#pragma once

#include "insight/collector.h"
#include "support/memory_logs.h"
#include "support/memory_source.h"
#include "support/memory_traces.h"

#include <doctest/doctest.h>

namespace belfry::test {

/// The input and output of the trace and log collectors: a baseline and an incident of a minute each.
struct SignalFixture {
    static constexpr int64_t BASELINE_MS = 1'000'000;
    static constexpr int64_t INCIDENT_MS = BASELINE_MS + 60'000;
    static constexpr int64_t END_MS = INCIDENT_MS + 60'000;

    ManualClock clock{0};
    MemorySource metrics;
    MemoryLogs logs;
    MemoryTraces traces;
    entity::Sources sources{metrics, logs, traces};
    query::Workers workers{0};
    promql::Engine engine{metrics, workers};
    entity::Snapshot entities{entity::ScanResult{entity::Observations(0, 0)}};
    query::Context context{"default", {}, clock};
    insight::CollectorInput input{clock,   sources,  engine,
                                  workers, entities, {INCIDENT_MS, END_MS, BASELINE_MS, INCIDENT_MS}};
    insight::Findings found;

    /// The findings that are stronger than noise.
    [[nodiscard]] std::vector<insight::Finding> notable(std::optional<insight::FindingKind> kind = {}) const {
        std::vector<insight::Finding> out = found.all;
        std::erase_if(out,
                      [&](const insight::Finding& one) { return one.strength < 0.3 || (kind && one.kind != *kind); });
        return out;
    }
    [[nodiscard]] insight::Finding only(insight::FindingKind kind) const {
        REQUIRE(notable(kind).size() == 1);
        return notable(kind).front();
    }
};

}  // namespace belfry::test
