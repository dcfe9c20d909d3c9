#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "base/result.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>

namespace belfry::uptime {

/// Runs many blocking functions on one thread, each on its own stack. A fiber is suspended only inside `fiber_poll`, and two
/// fibers must not wait for the same descriptor. One thread, outside its fibers, except for `wake`.
class FiberLoop {
  public:
    using Id = uint64_t;

    explicit FiberLoop(const Clock& clock);
    /// Cancels all fibers.
    ~FiberLoop();
    FiberLoop(const FiberLoop&) = delete;
    FiberLoop& operator=(const FiberLoop&) = delete;

    /// Runs `work` up to its first wait.
    [[nodiscard]] Result<Id> spawn(std::function<void()> work);
    /// Runs the fiber to its end, if it still exists. Each of its waits fails with ECANCELED.
    void cancel(Id id);
    /// Waits at most `timeout_ms`, and resumes the fibers that can continue.
    void run_once(int64_t timeout_ms);
    /// Interrupts `run_once`. Any thread.
    void wake() const { wake_.raise(); }
    [[nodiscard]] size_t size() const { return fibers_.size(); }

  private:
    class Fiber;
    void resume(Id id);
    [[nodiscard]] int wait(pollfd* fds, nfds_t count, int timeout_ms);

    const Clock& clock_;  // outlives this
    const EventFlag wake_;
    int epoll_fd_ = -1;  // opened for the first fiber
    Id last_id_ = 0;
    Id running_ = 0;
    std::map<Id, std::unique_ptr<Fiber>> fibers_;
    std::set<std::pair<int64_t, Id>> deadlines_;  // monotonic milliseconds
};

}  // namespace belfry::uptime
