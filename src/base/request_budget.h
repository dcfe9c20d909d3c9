#pragma once

#include "base/result.h"

#include <cstdint>
#include <optional>

// The memory that requests take while they are decoded. Two bytes can become a tree node, a span or a log line, so the size of a
// body says little. Instead, `operator new` counts what the request's thread allocates, and readers stop once that exceeds the budget.
// A thread without a `RequestMeter` is never stopped, so applying the WAL does not depend on memory.
namespace belfry {

/// What all requests may hold together. Process-wide, like the heap. Any thread.
void set_request_budget(uint64_t bytes);

/// Charges this thread's allocations to the budget while it exists. Within another meter, it shares that one's account.
class RequestMeter {
  public:
    /// A request may allocate this much without a charge, so that small ones continue under memory pressure.
    static constexpr int64_t FREE_BYTES = 2 << 20;

    /// `body_bytes` are already in memory, and count toward the request's total.
    explicit RequestMeter(uint64_t body_bytes);
    ~RequestMeter();
    RequestMeter(const RequestMeter&) = delete;
    RequestMeter& operator=(const RequestMeter&) = delete;

  private:
    const bool is_outermost_;
};

/// Suspends this thread's meter, for work whose result outlives the request, such as filling a cache: it must not fail.
class RequestMeterPause {
  public:
    RequestMeterPause();
    ~RequestMeterPause();
    RequestMeterPause(const RequestMeterPause&) = delete;
    RequestMeterPause& operator=(const RequestMeterPause&) = delete;

  private:
    const bool was_counting_;
    const int64_t credit_bytes_;
    const std::optional<Code> rejection_;
};

/// What this thread may allocate before it must ask the budget for more. Only for `has_request_memory`.
inline constinit thread_local int64_t request_credit_bytes = 0;
[[nodiscard, gnu::cold]] bool extend_request_credit(uint64_t bytes) noexcept;

/// Whether this thread's request may continue. Once false, it stays false. Cheap enough to call for each value.
[[nodiscard]] inline bool has_request_memory() {
    return request_credit_bytes >= 0 || extend_request_credit(0);
}

/// Fails unless the request may allocate `bytes` more: `too_large` if they can never fit, `try_again` if they do not fit now.
[[nodiscard]] Status check_request_memory(uint64_t bytes = 0);

/// Why this thread's request was stopped, if it was. What it has decoded is then incomplete, and must not be stored.
[[nodiscard]] std::optional<Error> request_memory_error();

/// This thread's request has taken so much memory that buffers which are kept for the next one should be freed.
[[nodiscard]] bool is_large_request();

/// For work that has a budget of its own, such as a query: the rest of this thread's request is not charged.
void stop_request_meter();

}  // namespace belfry
