#pragma once

#include "base/clock.h"

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace belfry::cluster {

/// A thread that does what it is given, in order. Any thread may give it something.
class Worker {
  public:
    explicit Worker(Clock& clock) : clock_(clock) {}
    ~Worker() { stop(); }
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;

    /// `tick` is called each `tick_ms`; null: never.
    void start(int64_t tick_ms = 1'000, std::function<void()> tick = nullptr);
    /// False: it has stopped, and does nothing more.
    bool post(std::function<void()> job);
    /// Returns when it is done. Not for the worker's own thread.
    bool run(const std::function<void()>& job);
    /// What it was given before is done first.
    void stop();

  private:
    void work(int64_t tick_ms, const std::function<void()>& tick);

    Clock& clock_;
    std::thread thread_;
    std::mutex mutex_;  // guards what follows
    std::condition_variable given_;
    std::deque<std::function<void()>> jobs_;
    bool stopped_ = true;
};

}  // namespace belfry::cluster
