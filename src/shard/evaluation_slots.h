#pragma once

#include "query/budget.h"

#include <condition_variable>
#include <map>
#include <mutex>
#include <set>

namespace belfry::shard {

/// Limits how many of a node's shards evaluate one query at a time, so that its CPU and memory do not grow with their number.
/// Slots are granted in the order in which the query reads the results. Any thread.
class EvaluationSlots {
  public:
    explicit EvaluationSlots(size_t per_query) : per_query_(per_query) {}

    class Ticket;

  private:
    struct Query {
        std::multiset<uint32_t> positions;  // of its tickets
        size_t taken = 0;
        std::condition_variable released;
    };
    const size_t per_query_;
    std::mutex mutex_;
    std::map<uint64_t, Query> queries_;
};

/// A read's place in the queue, and then its slot. One thread.
class EvaluationSlots::Ticket {
  public:
    /// `slots` outlives this.
    Ticket(EvaluationSlots& slots, uint64_t query_id, uint32_t position);
    ~Ticket();
    Ticket(const Ticket&) = delete;
    Ticket& operator=(const Ticket&) = delete;

    /// `until_read`: the holders block until the query has read their results. The first ticket then exceeds the limit if
    /// later ones have overtaken it, because the query waits for it.
    enum class Hold : uint8_t { while_running, until_read };
    /// Waits for a slot, or until `budget` is canceled or times out. Call it once.
    [[nodiscard]] Status take(Hold hold, const query::Budget& budget);
    /// For `BudgetLimits::admit_memory`. Only the first ticket may hold more than a small share of the limit; another one waits
    /// until it is the first. Whether a query exceeds the limit therefore does not depend on timing.
    [[nodiscard]] Status admit_memory(const query::Budget& budget, uint64_t bytes);

  private:
    EvaluationSlots& slots_;
    std::map<uint64_t, Query>::iterator query_;
    std::multiset<uint32_t>::iterator position_;
    bool has_slot_ = false;
};

}  // namespace belfry::shard
