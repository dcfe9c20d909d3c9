#include "kafka/state.h"

namespace belfry::kafka {

void State::apply(const Change& change) {
    if (change.topic) {
        next_topic_id = std::max(next_topic_id, change.topic->id + 1);
        topics[change.topic->id] = *change.topic;
    }
    if (change.topic_gone) {
        topics.erase(*change.topic_gone);
        std::erase_if(partitions, [&](const auto& one) { return one.first.topic == *change.topic_gone; });
        for (auto& [group, saved] : offsets)
            std::erase_if(saved, [&](const auto& one) { return one.first.topic == *change.topic_gone; });
    }
    if (change.group_gone) offsets.erase(*change.group_gone);
    for (const auto& [group, what] : change.offsets) {
        if (what.second.offset < 0)
            offsets[group].erase(what.first);
        else
            offsets[group][what.first] = what.second;
    }
    if (change.next_producer_id) next_producer_id = std::max(next_producer_id, *change.next_producer_id);
    if (change.begin) {
        uint64_t& begin = partitions[change.begin->first].begin;
        begin = std::max(begin, change.begin->second);
    }
    if (change.transaction) transactions[change.transaction->first] = change.transaction->second;
    if (change.transaction_gone) transactions.erase(*change.transaction_gone);
}

bool State::grows_by(const Change& change) const {
    // an end brings its positions with it, and is not held up
    if (change.transaction) return !transactions.contains(change.transaction->first);
    return std::ranges::any_of(change.offsets, [&](const auto& one) {
        const auto& [partition, saved] = one.second;
        if (saved.offset < 0) return false;  // it is deleted
        const auto group = offsets.find(one.first);
        if (group == offsets.end()) return true;
        const auto at = group->second.find(partition);
        return at == group->second.end() || at->second.metadata.size() < saved.metadata.size();
    });
}

}  // namespace belfry::kafka
