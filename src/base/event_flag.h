#pragma once

#include "base/result.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdint>

namespace belfry {

/// A flag whose descriptor is readable while it is raised, so that it can interrupt a wait for a socket. Any thread.
class EventFlag {
  public:
    EventFlag() : fd_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}
    ~EventFlag() {
        if (fd_ >= 0) ::close(fd_);
    }
    EventFlag(const EventFlag&) = delete;
    EventFlag& operator=(const EventFlag&) = delete;

    /// Negative if the process has run out of descriptors.
    [[nodiscard]] int fd() const { return fd_; }
    void raise() const { ::eventfd_write(fd_, 1); }
    void clear() const {
        eventfd_t count = 0;
        ::eventfd_read(fd_, &count);
    }
    /// True if the flag is raised within this time.
    [[nodiscard]] bool wait(int64_t timeout_ms) const {
        pollfd entry{fd_, POLLIN, 0};
        return ::poll(&entry, 1, static_cast<int>(timeout_ms)) > 0;
    }

  private:
    const int fd_;
};

}  // namespace belfry
