#include "store/shelf/housekeeping.h"

namespace belfry::store {
namespace {

constexpr int64_t FIRST_PAUSE_MS = 1'000;
constexpr int64_t PAUSE_MS_MAX = 60'000;
constexpr int64_t STALL_MS = 60'000;

}  // namespace

void Housekeeping::attempt(std::string_view work, const std::function<Status()>& run, Status& first_error) {
    if (stopped()) return;
    {
        const std::lock_guard lock(mutex_);
        const auto before = pauses_.find(work);
        if (before != pauses_.end() && !before->second.due(clock_.monotonic_ms())) return;
    }
    Status done = run();
    if (stopped()) return;  // canceled work has not failed
    if (done.ok()) return clear_error(work);
    const std::lock_guard lock(mutex_);
    Backoff& pauses = pauses_.try_emplace(std::string(work), FIRST_PAUSE_MS, PAUSE_MS_MAX).first->second;
    pauses.failed(clock_.monotonic_ms(), done.error().message);
    if (first_error.ok()) first_error = std::move(done);
    failing_.set(static_cast<double>(pauses_.size()));
}

void Housekeeping::clear_error(std::string_view work) {
    const std::lock_guard lock(mutex_);
    if (pauses_.erase(std::string(work)) > 0) failing_.set(static_cast<double>(pauses_.size()));
}

void Housekeeping::show(std::string work, double done_ratio) {
    const std::lock_guard lock(mutex_);
    work_ = std::move(work);
    done_ratio_ = done_ratio;
    progress_ms_ = clock_.monotonic_ms();
}

void Housekeeping::show_flush(std::string work) {
    const std::lock_guard lock(mutex_);
    flush_ = std::move(work);
    flush_since_ms_ = progress_ms_ = clock_.monotonic_ms();  // a compaction waits for a flush
}

void Housekeeping::note_progress() {
    const std::lock_guard lock(mutex_);
    progress_ms_ = clock_.monotonic_ms();
}

void Housekeeping::add_to(StoreStatus& out) const {
    const std::lock_guard lock(mutex_);
    out.work = work_.empty() ? flush_ : work_;
    out.work_done_ratio = done_ratio_;
    for (const auto& [work, pauses] : pauses_)
        out.troubles.push_back({work, pauses.error(), pauses.attempts(), pauses.since_ms()});
    const int64_t waited_ms = clock_.monotonic_ms() - (flush_.empty() ? progress_ms_ : flush_since_ms_);
    if (!out.work.empty() && waited_ms >= STALL_MS) out.stall = {.is_flush = !flush_.empty(), .duration_ms = waited_ms};
    failing_.set(static_cast<double>(pauses_.size() + (out.stall ? 1 : 0)));  // a stalled thread cannot report itself
}

}  // namespace belfry::store
