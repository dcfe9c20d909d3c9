#pragma once

#include "base/clock.h"
#include "kafka/state.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <vector>

namespace belfry::api {

/// Keeps requests that wait to open a transaction in the order of their arrival, by transaction name. They are deferred
/// (`http::defer`) and come back with their ticket. One that stops coming back loses its place. Any thread.
class TransactionWaiters {
  public:
    /// The clock outlives it.
    explicit TransactionWaiters(Clock& clock) : clock_(clock) {}

    struct Place {
        uint64_t ticket = 0;
        size_t ahead = 0;  // 0: it is this request's turn
    };
    /// Without a ticket, or with one that is no longer known, the request goes to the end.
    [[nodiscard]] Place enter(const kafka::TransactionKey& key, std::optional<uint64_t> ticket);
    void leave(const kafka::TransactionKey& key, uint64_t ticket);

    static constexpr int64_t ABANDONED_MS = 2'000;

  private:
    struct Waiter {
        uint64_t ticket = 0;
        int64_t seen_ms = 0;  // monotonic
    };
    Clock& clock_;
    std::mutex mutex_;  // guards what follows
    std::map<kafka::TransactionKey, std::vector<Waiter>> queues_;
    uint64_t next_ticket_ = 1;
    int64_t swept_ms_ = 0;
};

}  // namespace belfry::api
