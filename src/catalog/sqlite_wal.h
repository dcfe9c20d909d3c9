#pragma once

#include "base/file.h"
#include "base/result.h"
#include "catalog/page_checksum.h"

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace belfry::catalog {

// SQLite checks the frames of a -wal file only during crash recovery, and then silently drops everything from the first bad one.
// Format: https://www.sqlite.org/fileformat2.html, section 4.

inline constexpr uint64_t WAL_HEADER_BYTES = 32;
inline constexpr uint64_t FRAME_HEADER_BYTES = 24;
inline constexpr uint64_t WAL_FRAME_BYTES = FRAME_HEADER_BYTES + SQLITE_PAGE_BYTES;

/// Reads exactly so many bytes of the -wal file.
using ReadWal = std::function<bool(char* out, size_t count, uint64_t offset)>;
/// Whether `page`, which was read at `offset`, matches the checksum of its frame.
[[nodiscard]] bool is_valid_frame(const ReadWal& read, const char* page, uint64_t offset);

struct WalContents {
    std::set<uint64_t> pages;      // those that replace the database file's
    bool has_torn_commit = false;  // the last transaction is incomplete or corrupt, which cannot be told apart
};
/// `damaged` if a bad frame is followed by proof that it had been synced. A missing file is empty.
[[nodiscard]] Result<WalContents> scan_wal(FileSystem& files, const std::string& path);

}  // namespace belfry::catalog
