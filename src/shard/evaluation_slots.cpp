#include "shard/evaluation_slots.h"

namespace belfry::shard {

Result<std::shared_ptr<void>> EvaluationSlots::take(uint64_t query_id, const query::Budget& budget) {
    std::unique_lock lock(mutex_);
    while (taken_[query_id] >= per_query_) {
        TRY(budget.check());
        released_.wait_for(lock, std::chrono::milliseconds(200));
    }
    ++taken_[query_id];
    return std::shared_ptr<void>(nullptr, [this, query_id](void*) {
        const std::lock_guard releasing(mutex_);
        if (--taken_[query_id] == 0) taken_.erase(query_id);
        released_.notify_all();
    });
}

}  // namespace belfry::shard
