#pragma once

struct sqlite3;

namespace belfry::catalog {

/// The name of a SQLite VFS that wraps the default one. It writes the page checksums (catalog/page_checksum.h) and verifies every
/// page that it reads from a database or its -wal file. A mismatch is SQLITE_IOERR_DATA. Registered by the first call; any thread.
[[nodiscard]] const char* checksum_vfs();

/// Makes the connection leave room for the checksums in a database that it creates, or writes with VACUUM INTO.
void reserve_checksum_bytes(sqlite3* db);

/// Keeps blocks preallocated, so that small transactions commit on a full disk. `db` must use `checksum_vfs`.
void keep_disk_headroom(sqlite3* db);

}  // namespace belfry::catalog
