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

}  // namespace belfry::app
