#pragma once

#include "query/budget.h"

#include <condition_variable>
#include <map>
#include <mutex>

namespace belfry::shard {

/// Limits how many of a node's shards evaluate one query at a time, so that its CPU and memory do not grow with their number.
/// Any thread.
class EvaluationSlots {
  public:
    explicit EvaluationSlots(size_t per_query) : per_query_(per_query) {}

    [[nodiscard]] size_t per_query() const { return per_query_; }
    /// Waits until a slot is free, or `budget` is canceled or times out. The result holds it, and must not outlive this.
    [[nodiscard]] Result<std::shared_ptr<void>> take(uint64_t query_id, const query::Budget& budget);

  private:
    const size_t per_query_;
    std::mutex mutex_;
    std::condition_variable released_;
    std::map<uint64_t, size_t> taken_;  // by query
};

}  // namespace belfry::shard
