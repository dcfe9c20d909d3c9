#pragma once

#include "base/clock.h"
#include "base/result.h"

#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The services whose values are stored for a while in metadata mode. A restart ends all recordings. Any thread.
class Recordings {
  public:
    static constexpr size_t SERVICES_MAX = 100;

    /// The clock outlives this.
    explicit Recordings(const Clock& clock) : clock_(clock) {}

    /// Starts or extends a recording. A duration of 0 stops it.
    [[nodiscard]] Status set(std::string_view service, int64_t duration_ms) {
        const int64_t now_ms = clock_.monotonic_ms();
        const std::lock_guard lock(mutex_);
        std::erase_if(ends_ms_, [&](const auto& entry) { return entry.second <= now_ms || entry.first == service; });
        if (ends_ms_.size() >= SERVICES_MAX)
            return make_error(Code::exhausted, "{} services are already being recorded", SERVICES_MAX);
        ends_ms_.emplace(service, now_ms + duration_ms);
        return {};
    }

    [[nodiscard]] int64_t remaining_ms(std::string_view service) const {
        const int64_t now_ms = clock_.monotonic_ms();
        const std::lock_guard lock(mutex_);
        const auto found = ends_ms_.find(service);
        return found == ends_ms_.end() ? 0 : std::max<int64_t>(found->second - now_ms, 0);
    }

  private:
    const Clock& clock_;
    mutable std::mutex mutex_;                             // guards ends_ms_
    std::map<std::string, int64_t, std::less<>> ends_ms_;  // monotonic
};

}  // namespace belfry::capture
