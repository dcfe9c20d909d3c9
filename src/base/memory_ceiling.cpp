#include "base/memory_ceiling.h"

#include "base/clock.h"
#include "base/counter.h"

#include <atomic>
#include <mutex>

namespace belfry {
namespace {

Counter memory_shed{"belfry_memory_shed_total",
                    "Queries, requests and connections rejected because the process was near its memory limit."};

struct CeilingState {
    std::atomic<int64_t> credit_bytes{0};  // may be granted without measuring
    std::mutex mutex;                      // guards what follows
    MemoryCeiling ceiling;
    int64_t next_trim_ms = 0;
};
constinit CeilingState ceiling_state;

}  // namespace

void set_memory_ceiling(const MemoryCeiling& ceiling) {
    const std::lock_guard lock(ceiling_state.mutex);
    ceiling_state.ceiling = ceiling;
    ceiling_state.credit_bytes = 0;
    ceiling_state.next_trim_ms = 0;
}

bool has_memory_for(uint64_t bytes) {
    constexpr uint64_t HEADROOM_DIVISOR = 64;  // memory also grows without anyone asking
    constexpr int64_t TRIM_INTERVAL_MS = 100;
    CeilingState& state = ceiling_state;
    const auto wanted = static_cast<int64_t>(bytes);
    if (state.credit_bytes.fetch_sub(wanted, std::memory_order_relaxed) >= wanted) return true;
    const std::lock_guard lock(state.mutex);
    const MemoryCeiling& ceiling = state.ceiling;
    uint64_t used = bytes + (ceiling.measure != nullptr ? ceiling.measure() : 0);
    if (used > ceiling.bytes && ceiling.trim != nullptr && system_clock().monotonic_ms() >= state.next_trim_ms) {
        ceiling.trim();
        state.next_trim_ms = system_clock().monotonic_ms() + TRIM_INTERVAL_MS;
        used = bytes + ceiling.measure();
    }
    const bool fits = used <= ceiling.bytes;
    state.credit_bytes = fits ? static_cast<int64_t>((ceiling.bytes - used) / HEADROOM_DIVISOR) : 0;
    if (!fits) memory_shed.add();
    return fits;
}

}  // namespace belfry
