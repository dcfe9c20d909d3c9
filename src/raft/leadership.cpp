#include "raft/leadership.h"

namespace belfry::cluster {

void Leadership::share(std::function<bool()> lease) {
    lease_ = std::move(lease);
}

void Leadership::set_elected(uint64_t term, bool took_over) {
    const std::lock_guard lock(mutex_);
    took_over_ = took_over;
    elected_ = term;
    changed_.notify_all();
}

uint64_t Leadership::wait_for_other(uint64_t known, const std::atomic<bool>& stopping) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return stopping || elected_ != known; });
    return elected_;
}

void Leadership::wake() {
    const std::lock_guard lock(mutex_);
    changed_.notify_all();
}

void Leadership::begin(uint64_t term) {
    fence_ = term;
    term_ = term;
}

}  // namespace belfry::cluster
