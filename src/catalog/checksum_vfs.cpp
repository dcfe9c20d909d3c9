#include "catalog/checksum_vfs.h"

#include "catalog/page_checksum.h"
#include "catalog/sqlite_wal.h"

#include <sqlite3.h>

namespace belfry::catalog {
namespace {

constexpr int WHOLE_PAGE = static_cast<int>(SQLITE_PAGE_BYTES);
constexpr int DATABASE_HEADER_BYTES = 100;

/// SQLite allocates it, with the default VFS's file right behind it.
struct ShimFile {
    sqlite3_file base;
    bool is_wal;
    bool has_unsynced_frames;  // their checksums are not final before the commit
};

ShimFile& shim_of(sqlite3_file* file) {
    return *reinterpret_cast<ShimFile*>(file);
}
sqlite3_file* inner_of(sqlite3_file* file) {
    return reinterpret_cast<sqlite3_file*>(&shim_of(file) + 1);
}
sqlite3_vfs* default_vfs() {
    static sqlite3_vfs* const vfs = sqlite3_vfs_find(nullptr);
    return vfs;
}

/// Calls the same method of the inner file.
template <auto method, typename Out, typename... Arguments>
Out delegate(sqlite3_file* file, Arguments... arguments) {
    sqlite3_file* const inner = inner_of(file);
    return (inner->pMethods->*method)(inner, arguments...);
}

int read_inner(sqlite3_file* file, void* out, int count, sqlite3_int64 offset) {
    return delegate<&sqlite3_io_methods::xRead, int>(file, out, count, offset);
}

int read_wal(sqlite3_file* file, void* out, int count, sqlite3_int64 offset) {
    const int result = read_inner(file, out, count, offset);
    if (result != SQLITE_OK || count != WHOLE_PAGE || shim_of(file).has_unsynced_frames) return result;
    const ReadWal read = [file](char* bytes, size_t size, uint64_t at) {
        return read_inner(file, bytes, static_cast<int>(size), static_cast<sqlite3_int64>(at)) == SQLITE_OK;
    };
    return is_valid_frame(read, static_cast<char*>(out), static_cast<uint64_t>(offset)) ? SQLITE_OK : SQLITE_IOERR_DATA;
}

int read_verified(sqlite3_file* file, void* out, int count, sqlite3_int64 offset) {
    if (shim_of(file).is_wal) return read_wal(file, out, count, offset);
    // SQLite peeks at the header without a lock, and reads the whole page later.
    if (offset + count <= DATABASE_HEADER_BYTES) return read_inner(file, out, count, offset);
    const sqlite3_int64 within = offset % WHOLE_PAGE;
    if (within + count > WHOLE_PAGE) return SQLITE_IOERR_DATA;  // the page size in the header is corrupt
    char page[SQLITE_PAGE_BYTES];
    const int result = read_inner(file, page, WHOLE_PAGE, offset - within);
    if (result != SQLITE_OK && result != SQLITE_IOERR_SHORT_READ) return result;
    std::memcpy(out, page + within, static_cast<size_t>(count));
    // A page past the end reads as zeros. A page that the end cuts off is corrupt.
    if (result == SQLITE_IOERR_SHORT_READ && std::ranges::count(page, '\0') == WHOLE_PAGE) return result;
    return has_valid_checksum(page, static_cast<uint64_t>(offset / WHOLE_PAGE) + 1) ? SQLITE_OK : SQLITE_IOERR_DATA;
}

int write_checksummed(sqlite3_file* file, const void* bytes, int count, sqlite3_int64 offset) {
    constexpr auto write_inner = delegate<&sqlite3_io_methods::xWrite, int, const void*, int, sqlite3_int64>;
    if (shim_of(file).is_wal) {
        shim_of(file).has_unsynced_frames = true;
        return write_inner(file, bytes, count, offset);
    }
    if (count != WHOLE_PAGE || offset % WHOLE_PAGE != 0) return SQLITE_IOERR_WRITE;
    char page[SQLITE_PAGE_BYTES];
    std::memcpy(page, bytes, sizeof page);
    set_page_checksum(page, static_cast<uint64_t>(offset / WHOLE_PAGE) + 1);
    return write_inner(file, page, count, offset);
}

int sync_file(sqlite3_file* file, int flags) {
    shim_of(file).has_unsynced_frames = false;
    return delegate<&sqlite3_io_methods::xSync, int>(file, flags);
}

// Version 2 has no memory-mapped reads, which would bypass the verification.
const sqlite3_io_methods SHIM_METHODS = {
    .iVersion = 2,
    .xClose = delegate<&sqlite3_io_methods::xClose>,
    .xRead = read_verified,
    .xWrite = write_checksummed,
    .xTruncate = delegate<&sqlite3_io_methods::xTruncate>,
    .xSync = sync_file,
    .xFileSize = delegate<&sqlite3_io_methods::xFileSize>,
    .xLock = delegate<&sqlite3_io_methods::xLock>,
    .xUnlock = delegate<&sqlite3_io_methods::xUnlock>,
    .xCheckReservedLock = delegate<&sqlite3_io_methods::xCheckReservedLock>,
    .xFileControl = delegate<&sqlite3_io_methods::xFileControl>,
    .xSectorSize = delegate<&sqlite3_io_methods::xSectorSize>,
    .xDeviceCharacteristics = delegate<&sqlite3_io_methods::xDeviceCharacteristics>,
    .xShmMap = delegate<&sqlite3_io_methods::xShmMap>,
    .xShmLock = delegate<&sqlite3_io_methods::xShmLock>,
    .xShmBarrier = delegate<&sqlite3_io_methods::xShmBarrier>,
    .xShmUnmap = delegate<&sqlite3_io_methods::xShmUnmap>,
    .xFetch = nullptr,
    .xUnfetch = nullptr,
};

int open_file(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* out_flags) {
    sqlite3_vfs* const vfs = default_vfs();
    if ((flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0) return vfs->xOpen(vfs, name, file, flags, out_flags);
    inner_of(file)->pMethods = nullptr;
    const int result = vfs->xOpen(vfs, name, inner_of(file), flags, out_flags);
    // SQLite closes a file that has methods, even if it failed to open.
    shim_of(file) = {.base = {inner_of(file)->pMethods == nullptr ? nullptr : &SHIM_METHODS},
                     .is_wal = (flags & SQLITE_OPEN_WAL) != 0,
                     .has_unsynced_frames = false};
    return result;
}

}  // namespace

const char* checksum_vfs() {
    static sqlite3_vfs vfs = [] {
        sqlite3_vfs out = *default_vfs();
        out.szOsFile += static_cast<int>(sizeof(ShimFile));
        out.zName = "belfry-checksums";
        out.xOpen = open_file;
        return out;
    }();
    static const int registered = sqlite3_vfs_register(&vfs, 0);
    INVARIANT(registered == SQLITE_OK, "SQLite is initialized");
    return vfs.zName;
}

void reserve_checksum_bytes(sqlite3* db) {
    int bytes = PAGE_TRAILER_BYTES;
    INVARIANT(sqlite3_file_control(db, "main", SQLITE_FCNTL_RESERVE_BYTES, &bytes) == SQLITE_OK,
              "every connection has a main database");
}

}  // namespace belfry::catalog
