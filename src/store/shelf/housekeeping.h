#pragma once

#include "base/backoff.h"
#include "base/clock.h"
#include "base/counter.h"
#include "base/result.h"
#include "store/shelf/store.h"

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace belfry::store {

/// What a store does by itself. Each kind of work that fails has pauses of its own, from 1 s to 1 min, so that a full disk does
/// not keep retention from making room. `attempt`: one thread at a time a kind; the others: any.
class Housekeeping {
  public:
    /// `failing`: kinds of work that fail now. Both outlive this.
    Housekeeping(Clock& clock, Gauge& failing) : clock_(clock), failing_(failing) {}

    /// Runs it unless it pauses. An error that is the first goes to `first_error`, too.
    void attempt(std::string_view work, const std::function<Status()>& run, Status& first_error);
    /// The work has succeeded outside `attempt`.
    void clear_error(std::string_view work);
    /// No further attempt begins.
    void stop() { stopped_.store(true, std::memory_order_relaxed); }
    [[nodiscard]] bool stopped() const { return stopped_.load(std::memory_order_relaxed); }

    /// What is being done now, and how much of it; "": nothing.
    void show(std::string work, double done_ratio);
    /// The same for a flush, which may run at the same time.
    void show_flush(std::string work);
    /// A compaction is still advancing.
    void note_progress();
    void add_to(StoreStatus& out) const;

  private:
    Clock& clock_;
    Gauge& failing_;
    std::atomic<bool> stopped_{false};
    mutable std::mutex mutex_;  // guards what follows
    std::string work_;
    std::string flush_;
    double done_ratio_ = 0;
    int64_t progress_ms_ = 0;                             // of `work_`
    int64_t flush_since_ms_ = 0;                          // of `flush_`
    std::map<std::string, Backoff, std::less<>> pauses_;  // by kind of work, of those that fail
};

}  // namespace belfry::store
