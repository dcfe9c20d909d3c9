#pragma once

#include "base/file.h"
#include "base/result.h"

#include <string>

namespace belfry::app {

/// Where a node of a cluster puts a copy of another's stores, while its own stay: below its data directory.
[[nodiscard]] inline std::string incoming_copy(const std::string& data) {
    return data + "/incoming";
}
/// A file that says that this node needs such a copy; gone when it has it.
[[nodiscard]] inline std::string copy_wanted(const std::string& data) {
    return data + "/copy.wanted";
}

/// The same, and that the copy has to bring the users' topics, too.
[[nodiscard]] inline std::string topics_wanted(const std::string& data) {
    return data + "/topics.wanted";
}

/// Whether the data directory has a WAL, a store or topics, all of which a copy would replace.
[[nodiscard]] bool holds_data(FileSystem& files, const std::string& data);

/// Marks the copy as whole: from then on it counts, and not what it replaces.
[[nodiscard]] Status finish_copy(FileSystem& files, const std::string& data);
/// A whole copy takes the place of the stores; nothing happens without one. Begun, it is finished by the next call,
/// however this one ended.
[[nodiscard]] Status swap_stores(FileSystem& files, const std::string& data);

/// What a copy needs on the disk.
struct SpaceNeeded {
    uint64_t bytes = 0;
    uint64_t reserve_bytes = 0;  // to be left free in addition, if possible
    bool with_topics = false;    // the copy replaces the topics, too
};
/// Deletes data that the copy will replace, one directory at a time, until the copy fits. Call it only when a healthy leader
/// has offered the copy. Votes are kept. `exhausted`: it would not fit anyway, and nothing was deleted.
[[nodiscard]] Status make_space_for_copy(FileSystem& files, const std::string& data, const SpaceNeeded& needed);

/// Where a running node downloads the replacement for one damaged store.
[[nodiscard]] inline std::string repair_copy(const std::string& data) {
    return data + "/repair";
}
/// Marks that download as complete.
[[nodiscard]] Status finish_repair(FileSystem& files, const std::string& data, const std::string& store);
/// Replaces the store with a complete download, or removes an incomplete one. Repeated after a crash, it resumes.
[[nodiscard]] Status install_repair(FileSystem& files, const std::string& data);

}  // namespace belfry::app
