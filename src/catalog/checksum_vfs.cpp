#include "catalog/checksum_vfs.h"

#include "base/bytes.h"
#include "base/disk_reserve.h"
#include "base/file.h"
#include "catalog/page_checksum.h"
#include "catalog/sqlite_wal.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

namespace belfry::catalog {
namespace {

constexpr int WHOLE_PAGE = static_cast<int>(SQLITE_PAGE_BYTES);
constexpr int DATABASE_HEADER_BYTES = 100;
constexpr uint64_t HEADROOM_BYTES = 256 << 10;  // preallocated after the end of a file; renewed when half is used
constexpr int CHECKPOINT_FRAMES = 1'000;        // SQLite's default

/// SQLite allocates it, with the default VFS's file right behind it.
struct ShimFile {
    sqlite3_file base;
    bool is_wal;
    bool has_unsynced_frames;  // their checksums are not final before the commit
    const char* path;          // valid until the file is closed
    int headroom_fd = -1;      // stays open, because closing it would release the process's locks on the file
    uint64_t preallocated_bytes = 0;
    uint32_t database_pages = 0;  // of a WAL: after its last commit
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
        if (count == static_cast<int>(FRAME_HEADER_BYTES))
            shim_of(file).database_pages = read_big_endian(static_cast<const char*>(bytes) + sizeof(uint32_t));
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

/// False if the disk has no space for it.
bool extend_headroom(ShimFile& file, uint64_t used_bytes) {
    if (used_bytes + HEADROOM_BYTES / 2 <= file.preallocated_bytes) return true;
    if (is_disk_exhausted(file.path)) return false;  // on tmpfs, a failed attempt also frees earlier preallocations
    if (file.headroom_fd < 0) file.headroom_fd = ::open(file.path, O_WRONLY | O_CLOEXEC);
    if (!preallocate(file.headroom_fd, file.preallocated_bytes, used_bytes + HEADROOM_BYTES)) return false;
    file.preallocated_bytes = used_bytes + HEADROOM_BYTES;
    return true;
}

// After a checkpoint, SQLite overwrites the WAL from its start, so a WAL that cannot grow is checkpointed early.
int after_commit(void*, sqlite3* db, const char* schema, int frames) {
    sqlite3_file* database = nullptr;
    sqlite3_file* wal = nullptr;
    sqlite3_file_control(db, schema, SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&database));
    sqlite3_file_control(db, schema, SQLITE_FCNTL_JOURNAL_POINTER, static_cast<void*>(&wal));
    extend_headroom(shim_of(database), uint64_t{shim_of(wal).database_pages} * SQLITE_PAGE_BYTES);
    if (!extend_headroom(shim_of(wal), static_cast<uint64_t>(frames) * WAL_FRAME_BYTES) || frames >= CHECKPOINT_FRAMES)
        sqlite3_wal_checkpoint(db, schema);
    return SQLITE_OK;
}

// Every checkpoint truncates the database to its current size, which would free the headroom.
int truncate_file(sqlite3_file* file, sqlite3_int64 bytes) {
    sqlite3_int64 size = -1;
    if (delegate<&sqlite3_io_methods::xFileSize, int>(file, &size) == SQLITE_OK && size == bytes) return SQLITE_OK;
    shim_of(file).preallocated_bytes = 0;
    return delegate<&sqlite3_io_methods::xTruncate, int>(file, bytes);
}

// On a full disk, the last connection leaves the WAL's blocks to the next startup.
int control_file(sqlite3_file* file, int operation, void* argument) {
    if (operation != SQLITE_FCNTL_PERSIST_WAL || !is_disk_exhausted(shim_of(file).path))
        return delegate<&sqlite3_io_methods::xFileControl, int>(file, operation, argument);
    *static_cast<int*>(argument) = 1;
    return SQLITE_OK;
}

int close_file(sqlite3_file* file) {
    const int result = delegate<&sqlite3_io_methods::xClose, int>(file);
    if (shim_of(file).headroom_fd >= 0) ::close(shim_of(file).headroom_fd);
    return result;
}

// Version 2 has no memory-mapped reads, which would bypass the verification.
const sqlite3_io_methods SHIM_METHODS = {
    .iVersion = 2,
    .xClose = close_file,
    .xRead = read_verified,
    .xWrite = write_checksummed,
    .xTruncate = truncate_file,
    .xSync = sync_file,
    .xFileSize = delegate<&sqlite3_io_methods::xFileSize>,
    .xLock = delegate<&sqlite3_io_methods::xLock>,
    .xUnlock = delegate<&sqlite3_io_methods::xUnlock>,
    .xCheckReservedLock = delegate<&sqlite3_io_methods::xCheckReservedLock>,
    .xFileControl = control_file,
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
    sqlite3_vfs* vfs = default_vfs();
    if (name == nullptr || (flags & (SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_WAL)) == 0)
        return vfs->xOpen(vfs, name, file, flags, out_flags);
    const bool is_wal = (flags & SQLITE_OPEN_WAL) != 0;
    if (const std::string path = name; is_disk_exhausted(parent_dir(path))) {
        vfs = sqlite3_vfs_find("unix-excl");  // keeps the WAL index in memory instead of a -shm file
        // This fails, as it should, if the WAL exists.
        if (is_wal) (void)DiskReserve(parent_dir(path)).take(path.substr(path.rfind('/') + 1), path).ok();
    }
    inner_of(file)->pMethods = nullptr;
    const int result = vfs->xOpen(vfs, name, inner_of(file), flags, out_flags);
    // SQLite closes a file that has methods, even if it failed to open.
    shim_of(file) = {.base = {inner_of(file)->pMethods == nullptr ? nullptr : &SHIM_METHODS},
                     .is_wal = is_wal,
                     .has_unsynced_frames = false,
                     .path = name};
    if (result == SQLITE_OK && is_wal) extend_headroom(shim_of(file), 0);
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

void keep_disk_headroom(sqlite3* db) {
    sqlite3_wal_hook(db, after_commit, nullptr);
}

void reserve_checksum_bytes(sqlite3* db) {
    int bytes = PAGE_TRAILER_BYTES;
    INVARIANT(sqlite3_file_control(db, "main", SQLITE_FCNTL_RESERVE_BYTES, &bytes) == SQLITE_OK,
              "every connection has a main database");
}

}  // namespace belfry::catalog
