#include "datapath/spare_files.h"

#include "base/disk_reserve.h"
#include "base/file.h"

namespace belfry::datapath {

static_assert(entry::RESERVE.name == DiskReserve::DIRECTORY);

Status allocate_spare_files(const Layout& data, uint64_t wal_reserve_bytes) {
    constexpr uint64_t SQLITE_WAL_BYTES = 256 << 10;  // a transaction of about 60 pages
    constexpr uint64_t MANIFEST_BYTES_MIN = 16 << 10;
    constexpr uint64_t LOCAL_ACCESS_BYTES = 4 << 10;
    constexpr uint64_t FREE_BYTES_MIN = 8 << 20;  // a deletion may be using the ballast's space
    FileSystem& files = real_file_system();
    if (wal_reserve_bytes == 0 || TRY(files.space(data.path())).free_bytes < wal_reserve_bytes + FREE_BYTES_MIN)
        return {};
    const DiskReserve reserve(data.path());
    TRY(reserve.allocate(entry::LOCAL_ACCESS.name, LOCAL_ACCESS_BYTES));
    for (const Entry& row : entries_of(Entry::Kind::database))
        TRY(reserve.allocate(fmt::format("{}-wal", row.name), SQLITE_WAL_BYTES));
    for (const Entry& row : entries_of(Entry::Kind::store)) {
        const Result<uint64_t> manifest_bytes = files.disk_usage(data.essential_file(row));
        TRY(reserve.allocate(row.name, MANIFEST_BYTES_MIN + (manifest_bytes.ok() ? *manifest_bytes : 0)));
    }
    return reserve.allocate(DiskReserve::BALLAST, (wal_reserve_bytes + 1) / 2);
}

}  // namespace belfry::datapath
