#include "store/kv/prefetch.h"

#include <thread>

namespace belfry::kv {
namespace {

constexpr size_t PREFETCH_THREADS_PER_READ = 32;
constexpr size_t PREFETCH_THREADS_MAX = 256;  // of the process

std::atomic<size_t> prefetch_threads{0};
thread_local const ReadDeadline* current_deadline = nullptr;
thread_local const MissHandler* current_miss_handler = nullptr;

}  // namespace

ReadDeadline::ReadDeadline(std::function<Status()> check)
    : check_(std::move(check)), outer_(std::exchange(current_deadline, this)) {}

ReadDeadline::~ReadDeadline() {
    current_deadline = outer_;
}

bool ReadDeadline::has_time_left() {
    return current_deadline != nullptr && current_deadline->check_().ok();
}

MissHandler::MissHandler(std::function<void()> handle)
    : handle_(std::move(handle)), outer_(std::exchange(current_miss_handler, this)) {}

MissHandler::~MissHandler() {
    current_miss_handler = outer_;
}

void MissHandler::notify() {
    const MissHandler* const handler = std::exchange(current_miss_handler, nullptr);
    if (handler != nullptr) handler->handle_();
    current_miss_handler = handler;
}

// Neighboring items tend to share a request, so each thread takes a contiguous slice.
void fetch_concurrently(size_t begin, size_t end, const Touch& touch) {
    if (end < begin + 2) return;
    const size_t count = end - begin;
    const size_t slices = std::min(count, PREFETCH_THREADS_PER_READ);
    std::atomic<size_t> next_slice{0};
    std::atomic<bool> has_failed{false};
    const auto work = [&, deadline = current_deadline] {
        current_deadline = deadline;
        for (size_t slice = next_slice++; slice < slices; slice = next_slice++)
            for (size_t i = count * slice / slices; i < count * (slice + 1) / slices && !has_failed; ++i)
                if ((deadline != nullptr && !ReadDeadline::has_time_left()) || !touch(begin + i).ok())
                    has_failed = true;
    };
    std::vector<std::thread> threads;
    try {
        for (; threads.size() + 1 < slices && prefetch_threads < PREFETCH_THREADS_MAX; ++prefetch_threads)
            threads.emplace_back(work);
    } catch (const std::system_error&) {  // NOLINT(bugprone-empty-catch): at a limit on threads, the others do the work
    }
    work();
    for (std::thread& thread : threads)
        thread.join();
    prefetch_threads -= threads.size();
}

Prefetcher::Prefetcher(size_t count, Touch touch, size_t window)
    : count_(count), touch_(std::move(touch)), window_(window) {}

void Prefetcher::fetch_window() const {
    const size_t begin = position();
    if (begin < fetched_end_) return;
    fetched_end_ = std::min(count_, begin + window_);
    window_ = std::min(4 * window_, WINDOW_MAX);
    fetch_concurrently(begin, fetched_end_, touch_);
}

}  // namespace belfry::kv
