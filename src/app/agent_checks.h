#pragma once

#include "base/clock.h"
#include "ingest/agent/agent_config.h"
#include "ingest/agent/check.h"

#include <string>
#include <vector>

namespace belfry::app {

struct FileReport;

/// What the configuration asks for: the host's readings and all checks of its files. What of a file cannot run goes to
/// `warnings` with file and line; an error is a path that cannot be read, or more checks than agent.checks_max.
[[nodiscard]] Result<std::vector<ingest::agent::ScheduledCheck>> load_checks(const ingest::agent::AgentConfig& config,
                                                                             Clock& clock,
                                                                             std::vector<std::string>& warnings);
/// The same, with the findings by file.
[[nodiscard]] Result<std::vector<ingest::agent::ScheduledCheck>> load_checks(const ingest::agent::AgentConfig& config,
                                                                             Clock& clock,
                                                                             std::vector<std::string>& warnings,
                                                                             FileReport& report);

}  // namespace belfry::app
