#include "ingest/files/change_watch.h"

#include <linux/magic.h>
#include <poll.h>
#include <sys/inotify.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace belfry::ingest::files {
namespace {

/// inotify does not see what other machines write, as on NFS, SMB, FUSE or a virtual machine's shared folder.
bool is_on_local_file_system(int fd) {
    constexpr uint32_t ZFS_MAGIC = 0x2fc12fc1;
    constexpr uint32_t UBIFS_MAGIC = 0x24051905;
    constexpr uint32_t LOCAL[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC,       BTRFS_SUPER_MAGIC, F2FS_SUPER_MAGIC,
                                  TMPFS_MAGIC,      OVERLAYFS_SUPER_MAGIC, ZFS_MAGIC,         UBIFS_MAGIC};
    struct statfs facts {};
    return ::fstatfs(fd, &facts) == 0 && std::ranges::count(LOCAL, static_cast<uint32_t>(facts.f_type)) > 0;
}

}  // namespace

ChangeWatch::~ChangeWatch() {
    if (fd_ >= 0) ::close(fd_);
}

int ChangeWatch::add(const FollowedFile& file) {
    if (!is_on_local_file_system(file.fd())) return -1;
    if (fd_ < 0) fd_ = ::inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    // By descriptor, because the file may have been renamed or deleted.
    return ::inotify_add_watch(fd_, fmt::format("/proc/self/fd/{}", file.fd()).c_str(), IN_MODIFY);
}

bool ChangeWatch::covers(const FileTracker::OpenFiles& files) {
    std::erase_if(watches_, [&](const auto& watch) {
        if (files.contains(watch.first)) return false;
        if (watch.second >= 0) ::inotify_rm_watch(fd_, watch.second);
        return true;
    });
    bool covers_all = true;
    for (const auto& [id, file] : files) {
        const auto [watch, is_new] = watches_.try_emplace(id, -1);
        if (is_new) watch->second = add(*file);
        if (is_new || watch->second < 0 || file->is_padded() || !(file->is_read() || file->is_stalled()))
            covers_all = false;
    }
    return covers_all;
}

bool ChangeWatch::wait(int64_t timeout_ms, int cancel_fd) const {
    pollfd sources[] = {{fd_, POLLIN, 0}, {cancel_fd, POLLIN, 0}};
    return ::poll(sources, 2, static_cast<int>(std::max<int64_t>(timeout_ms, 0))) > 0 && sources[0].revents != 0;
}

void ChangeWatch::clear() {
    constexpr size_t EVENTS_PER_READ = 256;
    char buffer[EVENTS_PER_READ * sizeof(inotify_event)];  // the events of a watched file have no name
    for (size_t count = EVENTS_PER_READ; fd_ >= 0 && count == EVENTS_PER_READ;) {
        count = static_cast<size_t>(std::max<ssize_t>(::read(fd_, buffer, sizeof buffer), 0)) / sizeof(inotify_event);
        for (size_t i = 0; i < count; ++i) {
            inotify_event event{};
            std::memcpy(&event, buffer + i * sizeof event, sizeof event);
            // The inode is gone, and a new file may get its number.
            if ((event.mask & IN_IGNORED) != 0)
                std::erase_if(watches_, [gone = event.wd](const auto& watch) { return watch.second == gone; });
        }
    }
}

}  // namespace belfry::ingest::files
