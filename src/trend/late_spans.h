#pragma once

#include "model/span.h"

#include <algorithm>
#include <cstdint>

namespace belfry::trend {

// A counter's past cannot be changed without rewriting all its later samples. Late spans are therefore written to series of
// their own, labeled late="true", as the samples 0, n, 0 at consecutive milliseconds within the slot in which they ended.
// `increase` takes each such pulse as n and a counter reset, so pulses can be added anywhere, in any order.

/// PromQL's default lookback, so that instant queries for the present do not return the late series.
inline constexpr int64_t LATE_AFTER_MS = 300'000;
inline constexpr int64_t LATE_SLOT_MS = 10'000;

/// The number of the slot in which a late span ended; 0 when it is on time.
[[nodiscard]] inline uint32_t late_slot_of(const model::Span& span, int64_t arrival_ms) {
    const int64_t end_ms = std::max(span.start_ns, span.end_ns) / 1'000'000;
    return end_ms > 0 && end_ms < arrival_ms - LATE_AFTER_MS ? static_cast<uint32_t>(end_ms / LATE_SLOT_MS) : 0;
}

/// The time of a pulse's `n`. Each write has its own sequence number, so it does not overwrite earlier pulses of the slot.
[[nodiscard]] inline int64_t pulse_time_ms(uint32_t slot, uint64_t sequence) {
    constexpr uint64_t PULSES = (LATE_SLOT_MS - 1) / 3;
    return slot * LATE_SLOT_MS + 2 + 3 * static_cast<int64_t>(sequence % PULSES);
}

}  // namespace belfry::trend
