#include "base/periodic.h"

#include "base/clock.h"
#include "base/result.h"

#include <pthread.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <condition_variable>
#include <mutex>
#include <numeric>
#include <set>
#include <thread>

namespace belfry {
namespace {

constexpr int64_t NOT_SCHEDULED = INT64_MAX;

int64_t timer_now_ms() {
    return system_clock().monotonic_ms();
}

/// One period from now, rounded to the nearest whole second, or to the fraction of a second that the period needs.
int64_t next_common_tick_ms(int64_t period_ms) {
    const int64_t tick_ms = std::gcd(period_ms, int64_t{1'000});
    return (timer_now_ms() + period_ms + tick_ms / 2) / tick_ms * tick_ms;
}

}  // namespace

struct Periodic::Task {
    const std::string name;
    const int64_t period_ms;
    const std::function<void()> work;
    // Guarded by the pool's mutex.
    int64_t tick_ms = NOT_SCHEDULED;
    int64_t requested_ms = NOT_SCHEDULED;  // by `run_within`
    bool is_running = false;
    bool is_removed = false;
};

/// Idle threads wait for a timerfd, because its deadline, unlike a condition variable's, can move without waking them.
/// A thread that starts a task sets it to when the next task would be late, so a second thread wakes only if needed.
class Periodic::Pool {
  public:
    /// It exists as long as any `Periodic` does.
    static std::shared_ptr<Pool> shared() {
        static std::mutex mutex;  // guards current
        static std::weak_ptr<Pool> current;
        const std::lock_guard lock(mutex);
        std::shared_ptr<Pool> pool = current.lock();
        if (!pool) current = pool = std::make_shared<Pool>();
        return pool;
    }

    Pool() {
        epoll_event event{.events = EPOLLIN | EPOLLET, .data = {}};  // an edge wakes only one thread
        if (timer_fd_ < 0 || epoll_fd_ < 0 || ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, timer_fd_, &event) != 0)
            fatal(errno_error("create the timer for periodic tasks", errno));
        const std::lock_guard lock(mutex_);
        if (!add_thread()) fatal(Error(Code::exhausted, "cannot start a thread for periodic tasks"));
    }

    ~Pool() {
        {
            const std::lock_guard lock(mutex_);
            is_stopping_ = true;
            set_timer(0);
        }
        for (std::thread& thread : threads_)
            thread.join();
        ::close(epoll_fd_);
        ::close(timer_fd_);
    }

    void add(Task& task) {
        const std::lock_guard lock(mutex_);
        enqueue(task);
        if (task.tick_ms < timer_ms_) set_timer(task.tick_ms);
    }

    void remove(Task& task) {
        std::unique_lock lock(mutex_);
        task.is_removed = true;
        dequeue(task);
        finished_.wait(lock, [&] { return !task.is_running; });
    }

    void request(Task& task, int64_t at_ms) {
        const std::lock_guard lock(mutex_);
        if (at_ms >= task.requested_ms || task.is_removed) return;
        requests_.erase({std::exchange(task.requested_ms, at_ms), &task});
        if (task.is_running) return;
        requests_.emplace(at_ms, &task);
        if (at_ms < timer_ms_) set_timer(at_ms);
    }

  private:
    using Agenda = std::set<std::pair<int64_t, Task*>>;

    // Except for `serve`, these run under the lock.
    void enqueue(Task& task) {
        task.tick_ms = next_common_tick_ms(task.period_ms);
        ticks_.emplace(task.tick_ms, &task);
        if (task.requested_ms != NOT_SCHEDULED) requests_.emplace(task.requested_ms, &task);
    }

    void dequeue(Task& task) {
        ticks_.erase({std::exchange(task.tick_ms, NOT_SCHEDULED), &task});
        requests_.erase({std::exchange(task.requested_ms, NOT_SCHEDULED), &task});
    }

    [[nodiscard]] Task* find_due() const {
        const int64_t now_ms = timer_now_ms();
        for (const Agenda* agenda : {&requests_, &ticks_})
            if (!agenda->empty() && agenda->begin()->first <= now_ms) return agenda->begin()->second;
        return nullptr;
    }

    [[nodiscard]] int64_t next_deadline_ms(int64_t ticks_from_ms) const {
        return std::min(requests_.empty() ? NOT_SCHEDULED : requests_.begin()->first,
                        ticks_.empty() ? NOT_SCHEDULED : std::max(ticks_.begin()->first, ticks_from_ms));
    }

    void set_timer(int64_t at_ms) {
        timer_ms_ = at_ms;
        itimerspec timer{};  // zero disarms it
        if (at_ms != NOT_SCHEDULED) {
            const int64_t delay_ns = std::max<int64_t>(at_ms * 1'000'000 - system_clock().monotonic_ns(), 1);
            timer.it_value = {.tv_sec = delay_ns / 1'000'000'000, .tv_nsec = delay_ns % 1'000'000'000};
        }
        ::timerfd_settime(timer_fd_, 0, &timer, nullptr);
    }

    bool add_thread() {
        try {
            threads_.emplace_back([this] { serve(); });
            return true;
        } catch (const std::system_error&) {
            return false;
        }
    }

    void run(Task& task, std::unique_lock<std::mutex>& lock) {
        dequeue(task);
        task.is_running = true;
        if (++running_ == threads_.size()) add_thread();  // at the thread limit, the other tasks have to wait
        // The slack counts from now, or on a busy machine every late task would wake another thread.
        set_timer(next_deadline_ms(timer_now_ms() + SLACK_MS));
        lock.unlock();
        ::pthread_setname_np(::pthread_self(), task.name.c_str());
        task.work();
        lock.lock();
        --running_;
        task.is_running = false;
        if (task.is_removed)
            finished_.notify_all();
        else
            enqueue(task);
    }

    void serve() {
        std::unique_lock lock(mutex_);
        while (!is_stopping_) {
            if (Task* const task = find_due()) {
                run(*task, lock);
                continue;
            }
            set_timer(next_deadline_ms(0));
            lock.unlock();
            ::pthread_setname_np(::pthread_self(), "timer");
            epoll_event event{};
            ::epoll_wait(epoll_fd_, &event, 1, -1);
            lock.lock();
        }
        set_timer(0);  // stops the next thread
    }

    const int timer_fd_ = ::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC);
    const int epoll_fd_ = ::epoll_create1(EPOLL_CLOEXEC);
    std::mutex mutex_;  // guards what follows
    std::condition_variable finished_;
    Agenda ticks_;  // these two have no running tasks
    Agenda requests_;
    int64_t timer_ms_ = NOT_SCHEDULED;
    size_t running_ = 0;
    bool is_stopping_ = false;
    std::vector<std::thread> threads_;  // one more than the most tasks that ever ran at once
};

Periodic::Periodic(const std::string& name, int64_t period_ms, std::function<void()> work)
    : pool_(Pool::shared()),
      task_(
          new Task{.name = name.substr(0, 15), .period_ms = std::max<int64_t>(period_ms, 1), .work = std::move(work)}) {
    pool_->add(*task_);
}

Periodic::~Periodic() {
    stop();
}

void Periodic::stop() {
    pool_->remove(*task_);
}

void Periodic::run_within(int64_t delay_ms) {
    pool_->request(*task_,
                   timer_now_ms() + (delay_ms > 0 ? delay_ms + 1 : 0));  // rounded up, or it would wake too early
}

}  // namespace belfry
