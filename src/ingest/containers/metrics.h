#pragma once

#include "base/event_flag.h"
#include "ingest/containers/engine.h"
#include "ingest/machine/readings.h"

namespace belfry::ingest::containers {

/// Maps the response of /containers/ID/stats.
void add_engine_stats(const JsonView& stats, const machine::LabelList& labels, machine::Readings& out);

/// The state and resource usage of one engine's containers, under cAdvisor's names. Usage comes from cgroup v2, or else
/// from the engine, which can take a second per container. One thread at a time.
class ContainerMetrics {
  public:
    ContainerMetrics(std::string address, std::string root) : address_(std::move(address)), root_(std::move(root)) {}

    /// `cancel` is the same in all calls.
    [[nodiscard]] Status read(const EventFlag& cancel, machine::Readings& out);

  private:
    const std::string address_;
    const std::string root_;
    std::optional<EngineClient> engine_;
};

}  // namespace belfry::ingest::containers
