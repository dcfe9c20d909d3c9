#pragma once

#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"
#include "queue/queue.h"

namespace belfry::datapath {

/// Fails for a file that only looks missing, because it or its directory is unreadable.
[[nodiscard]] Status check_is_accessible(FileSystem& files, const std::string& path);

/// An empty database file or journal directory does not count, because it would be treated as new. A database must not be open.
[[nodiscard]] bool has_essential_file(FileSystem& files, const Layout& data, const Entry& row);

/// Like `has_essential_file` for a journal. Other entries only have to exist, so a database may be open.
[[nodiscard]] bool is_present(FileSystem& files, const Layout& data, const Entry& row);

/// Fails if an entry is missing although its marker exists.
[[nodiscard]] Status check_marker(FileSystem& files, const Layout& data, const Entry& row);
[[nodiscard]] Status write_marker(FileSystem& files, const Layout& data, const Entry& row);

/// Fails if a store or a database is missing that held data which the WAL no longer has, because an empty one must not replace it
/// silently. Call it before opening that entry.
[[nodiscard]] Status check_not_lost(FileSystem& files, const Layout& data, const Entry& row, const queue::Queue& wal);

enum class Freshness { current, has_gap };

/// Fails with `damaged` if opening a store would delete files that are newer than its manifest and cannot be rebuilt. If the whole store
/// is older than the WAL's first record, it leaves a note in `quarantine/`, which the status reports and a replica repairs.
[[nodiscard]] Result<Freshness> check_manifest_is_current(FileSystem& files,
                                                          const Layout& data,
                                                          const Entry& row,
                                                          const queue::Queue& wal);

/// Notices a database that lacks records which were trimmed from the WAL, as after the loss of its `-wal` file. A single node fails.
/// A replica reports corruption, which starts its repair.
[[nodiscard]] Status check_not_behind(FileSystem& files,
                                      const Layout& data,
                                      const Entry& row,
                                      const queue::Queue& wal,
                                      uint64_t stored_offset,
                                      bool is_replica);

/// Writes the marker of an entry that has one. Call it once the entry is open; it holds the records below `stored_offset`.
[[nodiscard]] Status mark_created(
    FileSystem& files, const Layout& data, const Entry& row, const queue::Queue& wal, uint64_t stored_offset);

/// Fails if a snapshot lacks replicated data that belongs in a backup.
[[nodiscard]] Status check_snapshot_is_complete(FileSystem& files, const Layout& snapshot);

}  // namespace belfry::datapath
