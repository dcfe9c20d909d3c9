#pragma once

#include "base/file.h"
#include "base/result.h"

#include <string>

namespace belfry::app {

/// Makes the directory of a node of a cluster, which is stopped, that of a server that is alone, with all its data. The
/// other nodes are not told. Repeated after a crash it goes on. The result is false if the node was certainly not the
/// last leader, so that other nodes may have newer data.
[[nodiscard]] Result<bool> dissolve(FileSystem& files, const std::string& data);

}  // namespace belfry::app
