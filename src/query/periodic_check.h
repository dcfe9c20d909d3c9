#pragma once

#include "query/budget.h"

#include <cstddef>

namespace belfry::query {

/// Checks a query's deadline and cancellation once per `interval` units of work, for loops that cannot afford to read the
/// clock in every iteration. One thread.
class PeriodicCheck {
  public:
    /// `budget` outlives this. If it is null, the work is never interrupted.
    PeriodicCheck(const Budget* budget, size_t interval) : budget_(budget), interval_(interval), left_(interval) {}

    /// Counts work that is about to be done. Once it is false, it stays false, and the caller must return `status`.
    [[nodiscard]] bool proceed(size_t work) {
        if (work >= left_) [[unlikely]]
            return check();
        left_ -= work;
        return true;
    }
    [[nodiscard]] const Status& status() const { return status_; }

  private:
    [[nodiscard, gnu::noinline]] bool check() {
        if (budget_ != nullptr && status_.ok()) status_ = budget_->check();
        left_ = status_.ok() ? interval_ : 0;
        return status_.ok();
    }

    const Budget* const budget_;
    const size_t interval_;
    size_t left_;
    Status status_;
};

}  // namespace belfry::query
