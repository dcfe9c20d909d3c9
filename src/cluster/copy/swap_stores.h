#pragma once

#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"

#include <string>

namespace belfry::cluster {

/// Whether the data directory has a WAL, a store or topics, all of which a copy would replace.
[[nodiscard]] bool holds_data(FileSystem& files, const datapath::Layout& data);

/// Marks the download in `Layout::incoming_copy` as complete: from then on it counts, and not what it replaces.
[[nodiscard]] Status finish_copy(FileSystem& files, const datapath::Layout& data);
/// A whole copy takes the place of the stores; nothing happens without one. Begun, it is finished by the next call,
/// however this one ended.
[[nodiscard]] Status swap_stores(FileSystem& files, const datapath::Layout& data);

/// What a copy needs on the disk.
struct SpaceNeeded {
    uint64_t bytes = 0;
    uint64_t reserve_bytes = 0;  // to be left free in addition, if possible
    bool with_topics = false;    // the copy replaces the topics, too
};
/// Deletes data that the copy will replace, one directory at a time, until the copy fits. Call it only when a healthy leader
/// has offered the copy. Votes are kept. `exhausted`: it would not fit anyway, and nothing was deleted.
[[nodiscard]] Status make_space_for_copy(FileSystem& files, const datapath::Layout& data, const SpaceNeeded& needed);

/// Marks the download of one store in `Layout::repair_copy` as complete.
[[nodiscard]] Status finish_repair(FileSystem& files, const datapath::Layout& data, const std::string& store);
/// Replaces the store with a complete download, or removes an incomplete one. Repeated after a crash, it resumes.
[[nodiscard]] Status install_repair(FileSystem& files, const datapath::Layout& data);

}  // namespace belfry::cluster
