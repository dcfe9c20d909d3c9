#include "base/settled_clock.h"

#include "base/number.h"

#include <sys/timex.h>

namespace belfry {

SettledClock::SettledClock(const Clock& clock, std::string_view saved, std::function<bool()> synchronised)
    : clock_(clock),
      synchronised_(std::move(synchronised)),
      start_ms_(clock.monotonic_ms()),
      looked_at_ms_(start_ms_),
      settled_ms_(clock.now_ms()),
      highest_ms_(settled_ms_) {
    int64_t numbers[4];
    for (int64_t& number : numbers) {
        const size_t end = saved.find_first_of(" \n");
        const auto value = parse_int(saved.substr(0, end));
        if (!value || end == std::string_view::npos) return;
        number = *value;
        saved.remove_prefix(end + 1);
    }
    settled_ms_ = numbers[0];
    ahead_for_ms_ = numbers[1];
    highest_ms_ = numbers[2];
    behind_for_ms_ = numbers[3];
}

void SettledClock::look() const {
    const int64_t monotonic_ms = clock_.monotonic_ms();
    const int64_t passed_ms = monotonic_ms - looked_at_ms_;
    looked_at_ms_ = monotonic_ms;
    const int64_t wall_ms = clock_.now_ms();
    settled_ms_ += passed_ms;
    ahead_for_ms_ = wall_ms > settled_ms_ + GAP_MS ? ahead_for_ms_ + passed_ms : 0;
    if (ahead_for_ms_ >= PROOF_MS || wall_ms <= settled_ms_ + GAP_MS) {
        settled_ms_ = wall_ms;
        ahead_for_ms_ = 0;
    }
    highest_ms_ = std::max(highest_ms_ + passed_ms, settled_ms_);
    behind_for_ms_ = wall_ms < highest_ms_ - GAP_MS ? behind_for_ms_ + passed_ms : 0;
    if (behind_for_ms_ >= PROOF_MS || wall_ms >= highest_ms_ - GAP_MS) {
        highest_ms_ = settled_ms_;
        behind_for_ms_ = 0;
    }
}

int64_t SettledClock::settled_ms() const {
    const std::lock_guard lock(mutex_);
    look();
    return settled_ms_;
}

bool SettledClock::behind() const {
    if (set_back_ms() > 0) return true;
    return synchronised_ && clock_.monotonic_ms() - start_ms_ < SERVERS_WAIT_MS && !synchronised_();
}

int64_t SettledClock::set_back_ms() const {
    const std::lock_guard lock(mutex_);
    look();
    return highest_ms_ - settled_ms_;
}

int64_t SettledClock::ahead_ms() const {
    const std::lock_guard lock(mutex_);
    look();
    return clock_.now_ms() - settled_ms_;
}

std::string SettledClock::save() const {
    const std::lock_guard lock(mutex_);
    look();
    return fmt::format("{} {} {} {}\n", settled_ms_, ahead_for_ms_, highest_ms_, behind_for_ms_);
}

bool kernel_clock_synchronised() {
    timex facts{};
    return ::adjtimex(&facts) != TIME_ERROR;
}

}  // namespace belfry
