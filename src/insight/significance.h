#pragma once

#include "base/time_units.h"
#include "insight/report.h"

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <optional>
#include <vector>

// The statistical tests on spans and log lines. A score is a log-likelihood ratio against "nothing changed".

namespace belfry::insight {

/// Requests that go wrong at the same moment are not independent, so tests count the time slots that they occupy.
inline constexpr int64_t TIME_SLOT_COUNT = 64;
using TimeSlots = std::bitset<TIME_SLOT_COUNT>;

struct PeriodNs {
    int64_t from_ns = 0;
    int64_t to_ns = 0;

    [[nodiscard]] int64_t length_ns() const { return to_ns - from_ns; }
    [[nodiscard]] bool contains(int64_t time_ns) const { return time_ns >= from_ns && time_ns < to_ns; }
    /// Of a time that the period contains.
    [[nodiscard]] uint8_t slot_of(int64_t time_ns) const {
        return static_cast<uint8_t>((time_ns - from_ns) / (length_ns() / TIME_SLOT_COUNT + 1));
    }
};

[[nodiscard]] inline PeriodNs baseline_period(const Windows& windows) {
    return {ns_of_ms(windows.baseline_start_ms), ns_of_ms(windows.baseline_end_ms)};
}
[[nodiscard]] inline PeriodNs incident_period(const Windows& windows) {
    return {ns_of_ms(windows.start_ms), ns_of_ms(windows.end_ms)};
}

struct Proportion {
    double count = 0;
    double total = 0;

    [[nodiscard]] double value() const { return total > 0 ? count / total : 0; }
};

/// Binomial G-test. 0 unless the proportion rose.
[[nodiscard]] double proportion_score(Proportion before, Proportion during);
/// Poisson G-test, in which `total` is the exposure. 0 unless the rate rose.
[[nodiscard]] double rate_score(Proportion before, Proportion during);
/// The factor for the score of `count` events that occupy `slots`.
[[nodiscard]] double independent_share(double count, const TimeSlots& slots);
/// The added share of requests that skip a step. A few count less, because they can all be one user's.
[[nodiscard]] double skipped_step_relevance(Proportion before, Proportion during);
/// From 0 to 1. The best of several hundred tests on noise reaches about 0.3.
[[nodiscard]] double certainty_of_score(double score);

/// A uniform sample of a stream of measurements.
class Reservoir {
  public:
    static constexpr size_t CAPACITY = 1'024;
    struct Value {
        float value = 0;
        uint8_t slot = 0;
    };

    /// Keeps one value per trace, because its spans are correlated. Traces are numbered from 1.
    void add(double value, uint8_t slot, uint64_t trace);
    /// Call after the last `add` and before `quantile`.
    void sort();

    [[nodiscard]] const std::vector<Value>& values() const { return values_; }
    [[nodiscard]] double quantile(double rank) const;
    [[nodiscard]] double values_per_trace() const;

  private:
    std::vector<Value> values_;
    uint64_t offered_ = 0;
    uint64_t traces_ = 0;
    uint64_t last_trace_ = 0;
};

/// How a distribution moved upward.
struct UpwardShift {
    double score = 0;
    double rank = 0;  // of the quantile that shows it best
    double before = 0;
    double during = 0;
    double threshold = 0;  // between normal and raised values
    double added = 0;      // per value
};

/// Compares the median and two tail quantiles. One of them must have doubled.
[[nodiscard]] std::optional<UpwardShift> find_upward_shift(const Reservoir& before, const Reservoir& during);

}  // namespace belfry::insight
