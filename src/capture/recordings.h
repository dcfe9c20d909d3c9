#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "table/service_selector.h"

#include <algorithm>
#include <mutex>
#include <vector>

namespace belfry::capture {

/// The services whose values are stored for a while in metadata mode. A restart ends all recordings. Any thread.
class Recordings {
  public:
    static constexpr size_t SERVICES_MAX = 100;

    /// The clock outlives this.
    explicit Recordings(const Clock& clock) : clock_(clock) {}

    /// Starts or extends a recording. A duration of 0 stops it.
    [[nodiscard]] Status set(const table::ServiceSelector& service, int64_t duration_ms) {
        const int64_t now_ms = clock_.monotonic_ms();
        const std::lock_guard lock(mutex_);
        std::erase_if(entries_, [&](const Entry& entry) { return entry.end_ms <= now_ms || entry.service == service; });
        if (entries_.size() >= SERVICES_MAX)
            return make_error(Code::exhausted, "{} services are already being recorded", SERVICES_MAX);
        entries_.push_back({service, now_ms + duration_ms});
        return {};
    }

    [[nodiscard]] int64_t remaining_ms(const table::ServiceSelector& service) const {
        const int64_t now_ms = clock_.monotonic_ms();
        const std::lock_guard lock(mutex_);
        const auto found = std::ranges::find(entries_, service, &Entry::service);
        return found == entries_.end() ? 0 : std::max<int64_t>(found->end_ms - now_ms, 0);
    }

    [[nodiscard]] bool includes(const table::Workload& workload) const {
        const int64_t now_ms = clock_.monotonic_ms();
        const std::lock_guard lock(mutex_);
        return std::ranges::any_of(
            entries_, [&](const Entry& entry) { return entry.end_ms > now_ms && entry.service.matches(workload); });
    }

  private:
    struct Entry {
        table::ServiceSelector service;
        int64_t end_ms = 0;  // monotonic
    };

    const Clock& clock_;
    mutable std::mutex mutex_;  // guards entries_
    std::vector<Entry> entries_;
};

}  // namespace belfry::capture
