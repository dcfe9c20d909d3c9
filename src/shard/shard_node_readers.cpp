// Which shards a node keeps open without owning them, and how it leaves without failing a query.
#include "base/log.h"
#include "shard/shard_node.h"

#include <thread>

namespace belfry::shard {

bool ShardNode::needs_reader(uint32_t shard, const std::optional<ShardReport>& own) const {
    const ShardDirectory::Coverage others = directory_.coverage(shard, self_);
    if (is_leaving_)
        return own && own->is_open && !others.has_owner && others.readers.empty() && others.standby != 0 &&
               topic_->problem().empty() && parts_.clock.monotonic_ms() < leave_until_ms_;
    const bool always = shard_config_.shards.standby;
    // A node that is cut off from most others would have to open nearly all shards.
    const bool is_chosen = others.standby == self_ && others.was_open && parts_.links != nullptr &&
                           3 * directory_.live_nodes() > parts_.links->states().size();
    if (!others.has_owner) return own || (is_chosen && (always || others.readers.empty()));
    return always && (is_chosen || (own && (!own->error.empty() || !others.readers.contains(others.standby))));
}

void ShardNode::tick_readers() {
    if (!is_leaving_ && parts_.is_being_removed && parts_.is_being_removed()) {
        if (const std::lock_guard lock(mutex_); group_) group_->set_suspended(true);
        leave();
    }
    std::vector<uint32_t> shards = all_shards();
    if (reader_.earlier_data() == ADOPTED_SHARD) shards.push_back(ADOPTED_SHARD);
    const std::lock_guard assigning(assignment_mutex_);
    const std::lock_guard releasing(release_mutex_);
    Owners closed;
    {
        const std::lock_guard lock(mutex_);
        for (const uint32_t shard : shards) {
            const auto found = owners_.find(shard);
            if (found != owners_.end() && found->second->is_owner()) continue;
            if (needs_reader(shard, found != owners_.end() ? found->second->reader_report() : std::nullopt))
                owner_of(shard).set_reader_wanted(true);
            else if (found != owners_.end())
                found->second->set_reader_wanted(false);
        }
        if (const auto adopted = owners_.find(ADOPTED_SHARD);
            adopted != owners_.end() && shards.back() != ADOPTED_SHARD)
            adopted->second->set_reader_wanted(false);
        for (auto at = owners_.begin(); at != owners_.end();) {
            const auto current = at++;
            if (current->second->is_idle()) closed.insert(owners_.extract(current));
        }
    }
    for (auto& [shard, owner] : closed) {
        owner.reset();
        // A node without shards is restarting or cut off, and may get the same ones again.
        if (!is_leaving_ && (shard == ADOPTED_SHARD || owns_shards())) remove_checkpoint_copy(shard);
    }
}

void ShardNode::leave() {
    std::call_once(leave_once_, [this] {
        leave_until_ms_ = parts_.clock.monotonic_ms() + HANDOVER_MS + COVERAGE_WAIT_MS;
        is_leaving_ = true;
        tick_report();
        release(with_adopted(all_shards()), true);
        leave_until_ms_ = parts_.clock.monotonic_ms() + COVERAGE_WAIT_MS;
    });
}

void ShardNode::stop() {
    constexpr int64_t DRAIN_MS = 5'000;  // for running queries
    constexpr auto POLL = std::chrono::milliseconds(50);
    if (is_stopping_.exchange(true)) return;
    // The leader's components have stopped, so no rule or scrape would run meanwhile.
    if (parts_.links != nullptr && parts_.leader() == self_) (void)parts_.move_leadership(0).ok();
    leave();
    const auto holds_shards = [this](bool counts_queries) {
        const std::lock_guard lock(mutex_);
        return std::ranges::any_of(
            owners_, [&](const auto& entry) { return counts_queries || entry.second->reader_report().has_value(); });
    };
    for (tick_readers(); holds_shards(false); tick_readers())
        std::this_thread::sleep_for(POLL);
    tick_report();
    for (const int64_t until_ms = parts_.clock.monotonic_ms() + DRAIN_MS;
         holds_shards(true) && parts_.clock.monotonic_ms() < until_ms; tick_readers())
        std::this_thread::sleep_for(POLL);
    owner_parts_.stopped->raise();
    std::unique_lock releasing(release_mutex_);
    std::unique_lock lock(mutex_);
    Owners owners = std::exchange(owners_, {});
    std::shared_ptr<ShardGroup> group = std::move(group_);
    lock.unlock();
    releasing.unlock();
    owners.clear();
    group.reset();
    if (parts_.links != nullptr)
        for (const cluster::Channel channel :
             {cluster::Channel::shard_reads, cluster::Channel::shard_reports, cluster::Channel::leader_tasks})
            parts_.links->on_message(channel, nullptr);
    exchange_.stop();
    tasks_.stop();
}

}  // namespace belfry::shard
