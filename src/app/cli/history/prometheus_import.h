#pragma once

#include "app/cli/history/progress.h"
#include "app/cli/outcome.h"
#include "app/cli/remote.h"

namespace belfry::app {

/// Copies samples from the Prometheus at `line.file` by remote read and remote write, oldest first.
[[nodiscard]] Outcome import_prometheus(const config::CommandLine& line, const Remote& remote, Progress& progress);

}  // namespace belfry::app
