#include "base/disk_reserve.h"

#include "base/file.h"
#include "base/scope_exit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>  // packages run on a C library without renameat2
#include <unistd.h>
#include <cstdio>

namespace belfry {

bool reports_no_space(std::string_view message) {
    const auto has = [&](int err) { return message.find(errno_error("", err).message) != std::string_view::npos; };
    return has(ENOSPC) || has(EDQUOT);
}

bool is_disk_exhausted(const std::string& path) {
    constexpr uint64_t FREE_BYTES_MIN = 1ULL << 20;
    const Result<DiskSpace> disk = real_file_system().space(path);
    return disk.ok() && disk->total_bytes > 0 && disk->free_bytes < FREE_BYTES_MIN;
}

bool preallocate(int fd, uint64_t from, uint64_t to) {
    return ::fallocate(fd, FALLOC_FL_KEEP_SIZE, static_cast<off_t>(from), static_cast<off_t>(to - from)) == 0 ||
           errno == EOPNOTSUPP;
}

DiskReserve::DiskReserve(const std::string& data_directory)
    : directory_(fmt::format("{}/{}", data_directory, DIRECTORY)) {}

std::string DiskReserve::path_of(std::string_view name) const {
    return fmt::format("{}/{}", directory_, name);
}

Status DiskReserve::allocate(std::string_view name, uint64_t bytes) const {
    const std::string spare = path_of(name);
    if (const auto allocated = real_file_system().disk_usage(spare); allocated.ok() && *allocated >= bytes) return {};
    if (::mkdir(directory_.c_str(), 0750) != 0 && errno != EEXIST) return errno_error("create " + directory_, errno);
    const int fd = ::open(spare.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return errno_error("create " + spare, errno);
    const ScopeExit close([fd] { ::close(fd); });
    return preallocate(fd, 0, bytes) ? Status() : errno_error("allocate " + spare, errno);
}

Status DiskReserve::take(std::string_view name, const std::string& path) const {
    if (::syscall(SYS_renameat2, AT_FDCWD, path_of(name).c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) != 0)
        return errno_error("move a spare file to " + path, errno);
    return {};
}

Status DiskReserve::recycle(std::string_view name, const std::string& path) const {
    return real_file_system().rename(path, path_of(name));
}

Status DiskReserve::replace(std::string_view name, const std::string& path, std::string_view bytes) const {
    FileSystem& files = real_file_system();
    const std::string spare = path_of(name);
    // A copy of the data directory may have changed the mode, or may share the file through a hard link.
    struct stat facts {};
    if (::stat(spare.c_str(), &facts) != 0 || ::chmod(spare.c_str(), 0600) != 0) return errno_error(spare, errno);
    if (facts.st_nlink > 1) return make_error(Code::conflict, "{} has another hard link", spare);
    const auto file = TRY(files.open(spare, OpenMode::write));
    TRY(write_all(*file, bytes, 0));
    if (TRY(file->size()) > bytes.size()) TRY(file->truncate(bytes.size()));
    TRY(file->sync_data());
    if (!files.exists(path)) {
        TRY(take(name, path));
    } else if (::syscall(SYS_renameat2, AT_FDCWD, spare.c_str(), AT_FDCWD, path.c_str(), RENAME_EXCHANGE) != 0) {
        return errno_error("exchange a spare file with " + path, errno);
    }
    TRY(files.sync_dir(directory_));
    return files.sync_dir(parent_dir(path));
}

void DiskReserve::release(std::string_view name) const {
    // ext4 frees the blocks when it commits its journal.
    if (::unlink(path_of(name).c_str()) == 0) (void)real_file_system().sync_dir(directory_).ok();
}

}  // namespace belfry
