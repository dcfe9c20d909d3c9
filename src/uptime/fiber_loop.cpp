#include "uptime/fiber_loop.h"

#include "base/fiber_poll.h"
#include "uptime/sanitizer_interfaces.h"

#include <sys/epoll.h>
#include <sys/mman.h>
#include <ucontext.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <vector>

namespace belfry::uptime {
namespace {

constexpr size_t STACK_BYTES = 512 << 10;  // only the pages that are touched use memory
constexpr size_t GUARD_BYTES = 64 << 10;   // larger than any stack frame

thread_local FiberLoop* current_loop = nullptr;

/// A suspended flow of control. The sanitizers must be told about each change of stacks.
struct StackContext {
    ucontext_t registers{};
    const void* stack = nullptr;
    size_t stack_bytes = 0;
    void* tsan_fiber = nullptr;
};

void finish_switch([[maybe_unused]] StackContext& previous, [[maybe_unused]] void* fake_stack) {
#ifdef __SANITIZE_ADDRESS__
    __sanitizer_finish_switch_fiber(fake_stack, &previous.stack, &previous.stack_bytes);
#endif
}

void switch_stacks(StackContext& from, StackContext& to) {
    void* fake_stack = nullptr;
#ifdef __SANITIZE_ADDRESS__
    __sanitizer_start_switch_fiber(&fake_stack, to.stack, to.stack_bytes);
#endif
#ifdef __SANITIZE_THREAD__
    from.tsan_fiber = __tsan_get_current_fiber();
    if (to.tsan_fiber == nullptr) to.tsan_fiber = __tsan_create_fiber(0);
    __tsan_switch_to_fiber(to.tsan_fiber, 0);
#endif
    ::swapcontext(&from.registers, &to.registers);
    finish_switch(to, fake_stack);
}

}  // namespace

class FiberLoop::Fiber {
  public:
    /// Takes ownership of the mapping.
    Fiber(char* mapping, std::function<void()> work) : mapping_(mapping), work_(std::move(work)) {
        ::getcontext(&own_.registers);
        own_.stack = own_.registers.uc_stack.ss_sp = mapping_ + GUARD_BYTES;
        own_.stack_bytes = own_.registers.uc_stack.ss_size = STACK_BYTES;
        ::makecontext(&own_.registers, &Fiber::enter, 0);
    }
    ~Fiber() {
#ifdef __SANITIZE_ADDRESS__
        __asan_unpoison_memory_region(mapping_ + GUARD_BYTES, STACK_BYTES);
#endif
#ifdef __SANITIZE_THREAD__
        if (own_.tsan_fiber != nullptr) __tsan_destroy_fiber(own_.tsan_fiber);
#endif
        ::munmap(mapping_, GUARD_BYTES + STACK_BYTES);
    }
    Fiber(const Fiber&) = delete;
    Fiber& operator=(const Fiber&) = delete;

    void resume() {
        switch_stacks(caller_, own_);
    }
    void suspend() {
        switch_stacks(own_, caller_);
    }

    bool is_canceled = false;
    bool is_finished = false;

  private:
    static void enter() {
        Fiber& self = *current_loop->fibers_.at(current_loop->running_);
        finish_switch(self.caller_, nullptr);
        self.work_();
        self.is_finished = true;
        self.suspend();
    }

    char* const mapping_;
    const std::function<void()> work_;
    StackContext own_;
    StackContext caller_;
};

FiberLoop::FiberLoop(const Clock& clock) : clock_(clock) {}

FiberLoop::~FiberLoop() {
    while (!fibers_.empty())
        cancel(fibers_.begin()->first);
    if (epoll_fd_ >= 0) ::close(epoll_fd_);
}

Result<FiberLoop::Id> FiberLoop::spawn(std::function<void()> work) {
    if (epoll_fd_ < 0) epoll_fd_ = ::epoll_create1(EPOLL_CLOEXEC);
    if (epoll_fd_ < 0) return errno_error("epoll_create", errno);
    void* mapping = ::mmap(nullptr, GUARD_BYTES + STACK_BYTES, PROT_READ | PROT_WRITE,
                           MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_NORESERVE, -1, 0);
    if (mapping == MAP_FAILED) return errno_error("allocate a stack", errno);
    auto fiber = std::make_unique<Fiber>(static_cast<char*>(mapping), std::move(work));
    if (::mprotect(mapping, GUARD_BYTES, PROT_NONE) != 0) return errno_error("protect a stack", errno);
    fibers_.emplace(++last_id_, std::move(fiber));
    resume(last_id_);
    return last_id_;
}

void FiberLoop::cancel(Id id) {
    if (const auto found = fibers_.find(id); found != fibers_.end()) found->second->is_canceled = true;
    resume(id);
}

void FiberLoop::resume(Id id) {
    const auto found = fibers_.find(id);
    if (found == fibers_.end()) return;
    INVARIANT(current_loop == nullptr, "fibers do not nest");
    current_loop = this;
    running_ = id;
    fiber_poll_hook = [](pollfd* fds, nfds_t count, int timeout_ms) {
        return current_loop->wait(fds, count, timeout_ms);
    };
    found->second->resume();
    fiber_poll_hook = nullptr;
    current_loop = nullptr;
    if (found->second->is_finished) fibers_.erase(found);
}

int FiberLoop::wait(pollfd* fds, nfds_t count, int timeout_ms) {
    static_assert(POLLIN == EPOLLIN && POLLOUT == EPOLLOUT);
    Fiber& fiber = *fibers_.at(running_);
    int error = 0;
    nfds_t added = 0;
    for (; added < count; ++added) {
        epoll_event event{.events = static_cast<uint16_t>(fds[added].events), .data = {.u64 = running_}};
        if (fds[added].fd < 0 || ::epoll_ctl(epoll_fd_, EPOLL_CTL_ADD, fds[added].fd, &event) == 0) continue;
        error = errno;
        break;
    }
    if (error == 0 && !fiber.is_canceled) {
        const auto deadline =
            deadlines_.emplace(timeout_ms < 0 ? INT64_MAX : clock_.monotonic_ms() + timeout_ms, running_).first;
        fiber.suspend();
        deadlines_.erase(deadline);
    }
    for (nfds_t i = 0; i < added; ++i)
        if (fds[i].fd >= 0) ::epoll_ctl(epoll_fd_, EPOLL_CTL_DEL, fds[i].fd, nullptr);
    if (error == 0 && !fiber.is_canceled) return ::poll(fds, count, 0);
    errno = fiber.is_canceled ? ECANCELED : error;
    return -1;
}

void FiberLoop::run_once(int64_t timeout_ms) {
    if (!deadlines_.empty()) timeout_ms = std::min(timeout_ms, deadlines_.begin()->first - clock_.monotonic_ms());
    pollfd sources[2] = {{wake_.fd(), POLLIN, 0}, {epoll_fd_, POLLIN, 0}};
    ::poll(sources, 2, static_cast<int>(std::clamp<int64_t>(timeout_ms, 0, INT32_MAX)));
    if (sources[0].revents != 0) wake_.clear();
    std::set<Id> ready;
    std::array<epoll_event, 256> events{};
    const int count =
        sources[1].revents == 0 ? 0 : ::epoll_wait(epoll_fd_, events.data(), static_cast<int>(events.size()), 0);
    for (int i = 0; i < count; ++i) {
        const Id id = events[static_cast<size_t>(i)].data.u64;  // the field is packed, so it is copied
        ready.insert(id);
    }
    const int64_t now_ms = clock_.monotonic_ms();
    for (auto due = deadlines_.begin(); due != deadlines_.end() && due->first <= now_ms; ++due)
        ready.insert(due->second);
    for (const Id id : ready)
        resume(id);
}

}  // namespace belfry::uptime
