#pragma once

#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"

#include <string>

namespace belfry::cluster {

/// `invalid` unless it is the data directory of a cluster node.
[[nodiscard]] Status check_is_node(FileSystem& files, const datapath::Layout& data);

/// Makes the directory of a node of a cluster, which is stopped, that of a server that is alone, with all its data. The
/// other nodes are not told. Repeated after a crash it goes on. The result is false if the node was certainly not the
/// last leader, so that other nodes may have newer data. The caller holds the directory's lock.
[[nodiscard]] Result<bool> dissolve(FileSystem& files, const datapath::Layout& data);

}  // namespace belfry::cluster
