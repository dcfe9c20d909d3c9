#pragma once

#include "capture/process/cgroup.h"
#include "capture/process/host_files.h"

#include <string>

namespace belfry::capture {

/// The name of a container, from the state files of its runtime. If they are not readable, the first 12 digits of its ID.
[[nodiscard]] std::string read_container_name(const HostPaths& paths, const CgroupOwner& container);

}  // namespace belfry::capture
