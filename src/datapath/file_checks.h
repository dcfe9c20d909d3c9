#pragma once

#include "base/corruption.h"
#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::datapath {

// How each file of a data directory is verified, except the data files of the four stores (store/kv/verify.h). `belfry verify`,
// backups, the scrubber, the status and the cluster's repair share this table. Names are relative to the data directory.

/// What the corruption of a file costs.
enum class Impact {
    data_loss,    // a cluster node needs the copy of another node
    recoverable,  // the node rebuilds it or does without it
    derived,      // an index, which the next start rebuilds if it is deleted
};
/// Nothing for a file without a check.
[[nodiscard]] std::optional<Impact> impact_of(std::string_view name);

/// The existing files that have a check.
[[nodiscard]] Result<std::vector<std::string>> checked_files(FileSystem& files, const Layout& data);

/// What is wrong with the file; empty if it is intact, is gone or has no check. It changes nothing, and a server may be writing
/// the file. `pace` may be empty.
[[nodiscard]] Result<std::string> find_corruption(FileSystem& files,
                                                  const Layout& data,
                                                  const std::string& name,
                                                  const ReadPace& pace);

}  // namespace belfry::datapath
