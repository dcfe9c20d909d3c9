#pragma once

#include "insight/collector.h"
#include "insight/log_sample.h"

#include <array>
#include <map>
#include <string>
#include <vector>

namespace belfry::insight {

/// The successful requests of a service by operation and window, as if each had logged one line.
using LoggedOperations = std::map<std::string, std::array<std::vector<EntityLogs::Line>, 2>>;

/// From a sample of the traces.
[[nodiscard]] std::map<model::EntityRef, LoggedOperations> read_logged_operations(const CollectorInput& input,
                                                                                  query::Context& context,
                                                                                  std::vector<Omission>& omissions);

}  // namespace belfry::insight
