#include "raft/worker.h"

namespace belfry::cluster {

void Worker::start(int64_t tick_ms, std::function<void()> tick) {
    stopped_ = false;
    thread_ = std::thread([this, tick_ms, tick = std::move(tick)] { work(tick_ms, tick); });
}

bool Worker::post(std::function<void()> job) {
    {
        const std::lock_guard lock(mutex_);
        if (stopped_) return false;
        jobs_.push_back(std::move(job));
    }
    given_.notify_one();
    return true;
}

bool Worker::run(const std::function<void()>& job) {
    std::atomic<uint32_t> done{0};
    const bool taken = post([&] {
        job();
        done.store(1);
        done.notify_all();
    });
    while (taken && done == 0)
        done.wait(0);
    return taken;
}

void Worker::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopped_ = true;
    }
    given_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void Worker::work(int64_t tick_ms, const std::function<void()>& tick) {
    int64_t next_tick_ms = clock_.monotonic_ms() + tick_ms;
    std::deque<std::function<void()>> now;
    while (true) {
        {
            std::unique_lock lock(mutex_);
            const auto ready = [&] { return stopped_ || !jobs_.empty(); };
            const int64_t left_ms = std::max<int64_t>(next_tick_ms - clock_.monotonic_ms(), 0);
            if (tick)
                given_.wait_for(lock, std::chrono::milliseconds(left_ms), ready);
            else
                given_.wait(lock, ready);
            if (jobs_.empty() && stopped_) return;
            now.swap(jobs_);
        }
        for (const std::function<void()>& job : now)
            job();
        now.clear();
        if (!tick || clock_.monotonic_ms() < next_tick_ms) continue;
        tick();
        next_tick_ms = clock_.monotonic_ms() + tick_ms;
    }
}

}  // namespace belfry::cluster
