#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace belfry {

/// Calls `work` about every `period_ms`, from the end of one call to the start of the next, until destroyed.
///
/// All instances share one timer and a thread pool, and their due times are rounded to common ticks, so that an idle
/// process wakes once for all of them. `work` may block: another thread then takes over the remaining tasks within
/// `SLACK_MS`. The calls of one instance never overlap, but may run on different threads.
class Periodic {
  public:
    /// `name` is what ps and top show during a call, at most 15 bytes.
    Periodic(const std::string& name, int64_t period_ms, std::function<void()> work);
    ~Periodic();  // like stop()
    Periodic(const Periodic&) = delete;
    Periodic& operator=(const Periodic&) = delete;

    /// Makes the next call start after at most `delay_ms`, without slack, or when a running call ends. Any thread.
    void run_within(int64_t delay_ms);
    /// No call starts any more. Waits for a running one, so `work` must not call it. `run_within` remains safe to call.
    void stop();

    static constexpr int64_t SLACK_MS = 50;

  private:
    class Pool;
    struct Task;
    const std::shared_ptr<Pool> pool_;
    const std::unique_ptr<Task> task_;
};

}  // namespace belfry
