#pragma once

#include "base/corruption.h"
#include "base/result.h"

#include <string>

namespace belfry::catalog {

// The files of a database, read page by page without SQL.

/// Whether the database exists and was last written by a program without page checksums.
[[nodiscard]] Result<bool> needs_checksums(const std::string& path);
/// Writes the checksum of every page and syncs the file. The file must have reserved bytes, and must not be open.
[[nodiscard]] Status write_checksums(const std::string& path);

/// Verifies the checksum of every page, or the structure if the file has no checksums yet. It changes and creates nothing.
/// `damaged` describes the first mismatch, which a concurrent checkpoint can also cause: repeat the call to confirm it.
[[nodiscard]] Status verify_database(const std::string& path, const ReadPace& pace);

}  // namespace belfry::catalog
