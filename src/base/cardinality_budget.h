#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace belfry {

/// The memory for state that grows with distinct names instead of traffic, and that a flush does not free. Writers ask it before
/// they append to the WAL; applying the WAL only charges it. Any thread.
class CardinalityBudget {
  public:
    static constexpr std::string_view KEY = "server.cardinality_bytes_max";

    explicit CardinalityBudget(uint64_t bytes_max) : bytes_max_(bytes_max) {}
    [[nodiscard]] uint64_t bytes_max() const { return bytes_max_; }
    [[nodiscard]] uint64_t used_bytes() const { return used_bytes_.load(std::memory_order_relaxed); }

  private:
    friend class CardinalityAccount;
    const uint64_t bytes_max_;
    std::atomic<uint64_t> used_bytes_{0};
};

/// Who uses the most of an account that has rejected something.
struct CardinalityOffender {
    std::string tenant;
    std::string description;  // a clause; it quotes the tenant's data
};

/// One dimension's part of the budget, such as series or log streams. Guarded by its owner's lock.
class CardinalityAccount {
  public:
    struct Request {
        uint64_t bytes = 0;
        uint64_t owner_bytes = 0;    // what its metric or service holds already
        bool is_monitoring = false;  // the built-in alarms depend on it
        int64_t now_ms = 0;
    };

    /// Without a budget, it admits everything. With `is_enforced` false it does too, but its usage counts for the others.
    explicit CardinalityAccount(std::shared_ptr<CardinalityBudget> budget = nullptr, bool is_enforced = true)
        : budget_(std::move(budget)), is_enforced_(is_enforced) {}
    ~CardinalityAccount() { set(0); }
    CardinalityAccount(const CardinalityAccount&) = delete;
    CardinalityAccount& operator=(const CardinalityAccount&) = delete;

    /// Charges nothing. One owner cannot take all of the budget, and one dimension cannot starve another.
    [[nodiscard]] bool admit(const Request& request);
    void set(uint64_t bytes);
    [[nodiscard]] uint64_t bytes() const { return bytes_; }
    [[nodiscard]] bool has_rejected_recently(int64_t now_ms) const;

  private:
    const std::shared_ptr<CardinalityBudget> budget_;
    const bool is_enforced_;
    uint64_t bytes_ = 0;
    uint64_t exempt_bytes_ = 0;  // admitted beyond the budget for monitoring
    int64_t rejected_ms_ = INT64_MIN / 2;
};

/// A name from a client, quoted and short enough for a notification.
[[nodiscard]] std::string quote_offender(std::string_view name);

}  // namespace belfry
