#include "shard/evaluation_slots.h"

namespace belfry::shard {

constexpr auto SLOT_POLL = std::chrono::milliseconds(100);

EvaluationSlots::Ticket::Ticket(EvaluationSlots& slots, uint64_t query_id, uint32_t position) : slots_(slots) {
    const std::lock_guard lock(slots_.mutex_);
    query_ = slots_.queries_.try_emplace(query_id).first;
    position_ = query_->second.positions.insert(position);
}

EvaluationSlots::Ticket::~Ticket() {
    const std::lock_guard lock(slots_.mutex_);
    Query& query = query_->second;
    query.positions.erase(position_);
    if (has_slot_) --query.taken;
    query.released.notify_all();
    if (query.positions.empty()) slots_.queries_.erase(query_);
}

Status EvaluationSlots::Ticket::take(Hold hold, const query::Budget& budget) {
    std::unique_lock lock(slots_.mutex_);
    Query& query = query_->second;
    bool may_exceed = false;  // not at once, because earlier tickets may still be arriving
    const auto is_granted = [&] {
        const auto ahead = static_cast<size_t>(std::distance(query.positions.begin(), position_));
        return std::max(ahead, query.taken) < slots_.per_query_ || (may_exceed && ahead == 0);
    };
    while (!query.released.wait_for(lock, SLOT_POLL, is_granted)) {
        TRY(budget.check());
        may_exceed = hold == Hold::until_read;
    }
    ++query.taken;
    has_slot_ = true;
    return {};
}

Status EvaluationSlots::Ticket::admit_memory(const query::Budget& budget, uint64_t bytes) {
    if (bytes <= budget.limits().usable_memory_bytes() / (2 * slots_.per_query_)) return {};
    std::unique_lock lock(slots_.mutex_);
    Query& query = query_->second;
    while (!query.released.wait_for(lock, SLOT_POLL, [&] { return position_ == query.positions.begin(); }))
        TRY(budget.check());
    return {};
}

}  // namespace belfry::shard
