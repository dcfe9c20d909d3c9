#include "api/queue/transaction_waiters.h"

namespace belfry::api {

TransactionWaiters::Place TransactionWaiters::enter(const kafka::TransactionKey& key, std::optional<uint64_t> ticket) {
    const int64_t now_ms = clock_.monotonic_ms();
    const auto is_abandoned = [&](const Waiter& one) { return now_ms - one.seen_ms > ABANDONED_MS; };
    const std::lock_guard lock(mutex_);
    std::vector<Waiter>& queue = queues_[key];
    std::erase_if(queue, [&](const Waiter& one) { return one.ticket != ticket && is_abandoned(one); });
    auto at = std::ranges::find_if(queue, [&](const Waiter& one) { return one.ticket == ticket; });
    if (at == queue.end()) at = queue.insert(at, {.ticket = next_ticket_++});
    at->seen_ms = now_ms;
    const Place out{.ticket = at->ticket, .ahead = static_cast<size_t>(at - queue.begin())};
    if (now_ms - swept_ms_ > ABANDONED_MS) {
        swept_ms_ = now_ms;
        std::erase_if(queues_, [&](const auto& one) { return std::ranges::all_of(one.second, is_abandoned); });
    }
    return out;
}

void TransactionWaiters::leave(const kafka::TransactionKey& key, uint64_t ticket) {
    const std::lock_guard lock(mutex_);
    const auto at = queues_.find(key);
    if (at == queues_.end()) return;
    std::erase_if(at->second, [&](const Waiter& one) { return one.ticket == ticket; });
    if (at->second.empty()) queues_.erase(at);
}

}  // namespace belfry::api
