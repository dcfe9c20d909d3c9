#pragma once

#include <poll.h>

namespace belfry {

/// Set by `FiberLoop` while a fiber runs on this thread.
inline thread_local int (*fiber_poll_hook)(pollfd* fds, nfds_t count, int timeout_ms) = nullptr;

/// poll(2). On a fiber, it suspends only that fiber, so the caller must not hold a mutex.
inline int fiber_poll(pollfd* fds, nfds_t count, int timeout_ms) {
    return fiber_poll_hook != nullptr ? fiber_poll_hook(fds, count, timeout_ms) : ::poll(fds, count, timeout_ms);
}

}  // namespace belfry
