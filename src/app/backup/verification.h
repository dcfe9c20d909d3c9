#pragma once

#include "base/file.h"
#include "base/result.h"
#include "store/kv/verify.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

/// The check for the values of a store file, by its path below a data directory: "logs/part-1-2.mdb". Null for other files.
[[nodiscard]] kv::CheckValues value_check_of(std::string_view name);

/// The quarantined files of a data directory, as "file: what is wrong".
[[nodiscard]] Result<std::vector<std::string>> earlier_losses(FileSystem& files, const std::string& directory);

struct Verification {
    uint64_t files = 0;
    uint64_t bytes = 0;
    std::vector<std::string> problems;  // "file: what is wrong"
};

/// Verifies all files of a data directory or a backup. Changes nothing, and a server may be running on it. `invalid` if
/// the directory has no store.
[[nodiscard]] Result<Verification> verify_directory(FileSystem& files, const std::string& directory);

}  // namespace belfry::app
