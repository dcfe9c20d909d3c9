#include "app/data_dir.h"

#include "app/private_files.h"
#include "datapath/snapshot_files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace belfry::app {
namespace {

/// A restore into a missing directory fills a sibling first. A service manager may have created the directory since.
Status check_no_restore_beside(FileSystem& files, const std::string& path) {
    const std::string staging = path.substr(0, path.find_last_not_of('/') + 1) + ".making";
    if (!files.exists(staging) || (files.exists(path) && !TRY(datapath::list_content(files, path)).empty())) return {};
    return make_error(
        Code::invalid,
        "a restore into {} has not finished: wait for it, restore again, or delete {} to start without data", path,
        staging);
}

}  // namespace

Result<DataDir> DataDir::hold(FileSystem& files, const std::string& path) {
    TRY(check_no_restore_beside(files, path));
    if (files.exists(fmt::format("{}/{}", path, datapath::UNFINISHED_COPY)))
        return make_error(Code::invalid,
                          "a restore into {} has not finished: wait for it, or empty the directory and restore again",
                          path);
    TRY(files.make_dirs(path).context("create the data directory {}", path));
    const std::string lock = Layout(path).path_of(datapath::entry::LOCK);
    const int fd = ::open(lock.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) return errno_error("open " + lock, errno);
    DataDir held(path, fd);
    if (::flock(fd, LOCK_EX | LOCK_NB) != 0) {
        char pid[32]{};
        (void)!::pread(fd, pid, sizeof pid - 1, 0);
        return make_error(
            Code::unavailable,
            "the data directory {} is in use by another belfry (pid {}): stop it or choose another --data", path,
            std::string_view(pid).substr(0, std::string_view(pid).find('\n')));
    }
    make_data_private(files, held);
    const std::string pid = std::to_string(::getpid()) + "\n";
    // Overwritten in place and optional, so that a full disk does not prevent the startup.
    const ssize_t written = ::pwrite(fd, pid.data(), pid.size(), 0);
    if ((written < 0 && errno != ENOSPC && errno != EDQUOT) || ::ftruncate(fd, std::max<ssize_t>(written, 0)) != 0)
        return errno_error("write " + lock, errno);
    return held;
}

DataDir::~DataDir() {
    if (lock_fd_ >= 0) ::close(lock_fd_);
}

}  // namespace belfry::app
