#pragma once

#include "base/result.h"
#include "cluster/copy/store_copy.h"
#include "datapath/layout.h"
#include "store/shelf/store.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::cluster {

// The parts of a node that can be damaged: each store, named after its directory, and the SQLite databases together. A corrupt WAL
// or topic log does not open in a cluster, so a running node never reports one.
inline constexpr std::string_view DATABASES = "SQLite";

/// Whether the part is a store, which can be replaced by itself. Other damage needs a full resync.
[[nodiscard]] bool is_replaceable_store(std::string_view part);

/// What a running node knows about its own data.
struct DamageEvidence {
    std::vector<std::pair<std::string_view, store::StoreStatus>> stores;  // by directory
    std::vector<std::string> consumer_errors;
    std::string corrupt_files;  // the `corrupt-files.txt` of its last snapshot
};
/// The parts that have lost data to corruption, sorted; empty on a healthy node. Leadership transfer, snapshot serving, repair and
/// the status all depend on this function alone. Corruption that parity may still repair does not count.
[[nodiscard]] std::vector<std::string> damaged_parts(const DamageEvidence& evidence);

/// Checks the files without which a member cannot start: the manifests of the stores, and the SQLite databases, which must be
/// closed. `damaged` names the first one that is missing or corrupt.
[[nodiscard]] Status check_essential_files(FileSystem& files, const datapath::Layout& data);

/// Fails if the offered copy of a store records a loss that the local store does not, because replacing the local store would then
/// discard good data. A source reports no damage once its quarantine was emptied, but its manifest still lists the loss.
[[nodiscard]] Status check_copy_loses_nothing(FileSystem& files,
                                              const std::string& data,
                                              std::string_view store,
                                              const std::string& copy,
                                              const CopyTarget::Read& read);

}  // namespace belfry::cluster
