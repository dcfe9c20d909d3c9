#pragma once

#include "ingest/files/file_tracker.h"

#include <cstdint>
#include <map>

namespace belfry::ingest::files {

/// Waits for writes to the open files with inotify, so that idle files need no polling. One thread.
class ChangeWatch {
  public:
    ChangeWatch() = default;
    ~ChangeWatch();
    ChangeWatch(const ChangeWatch&) = delete;
    ChangeWatch& operator=(const ChangeWatch&) = delete;

    /// Watches exactly these files. True if `wait` will report every change since they were last read. False if they
    /// have to be polled: one is new, has unread bytes, is memory-mapped or remote, or inotify's limits are reached.
    [[nodiscard]] bool covers(const FileTracker::OpenFiles& files);
    /// Until a file has changed, `cancel_fd` is readable, or the time is up. True for a change since the last `clear`.
    bool wait(int64_t timeout_ms, int cancel_fd) const;
    /// Call it before reading the files.
    void clear();

  private:
    /// The watch descriptor; negative if the file cannot be watched.
    [[nodiscard]] int add(const FollowedFile& file);

    int fd_ = -1;  // created for the first file, because a user has only 128 inotify instances by default
    std::map<FileId, int> watches_;
};

}  // namespace belfry::ingest::files
