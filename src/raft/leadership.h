#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <utility>

namespace belfry::cluster {

/// Whether this node leads its cluster. A single node leads from its start to its end. Any thread.
class Leadership {
  public:
    /// Before the components are opened: other nodes may lead, and this one follows until it is elected. `lease` tells
    /// whether a majority has answered so lately that nobody else can have been elected yet.
    void share(std::function<bool()> lease);
    /// What the log says, at once and without waiting: this node leads in that term, or (0) another one does. `took_over`:
    /// somebody led until a moment ago.
    void set_elected(uint64_t term, bool took_over = false);

    /// No other node can lead.
    [[nodiscard]] bool alone() const { return !lease_; }
    /// What only the leader runs has been made, or is being made. It ends a moment after the leadership itself.
    [[nodiscard]] bool leads() const { return alone() || term_ != 0; }
    /// As far as this node knows: another one may have been elected meanwhile.
    [[nodiscard]] bool leads_now() const { return alone() || (term_ != 0 && term_ == elected_); }
    /// The fencing token of all that the leader writes, for `Append::expected_epoch`: the log refuses it in any other term.
    /// 0, which asks for nothing, on a single node. It changes only when nothing of an earlier leadership runs any more.
    [[nodiscard]] uint64_t fence() const { return fence_; }
    /// Asked before something is sent to others: nobody else does the same now.
    [[nodiscard]] bool may_act() const { return alone() || (leads_now() && lease_()); }

    /// The leadership that begins goes on with another: engines need not wait as they do after a restart.
    [[nodiscard]] bool took_over() const { return took_over_; }

    // For the thread that makes components and ends them.
    /// The term in which this node is to lead, as soon as it is another than `known` or `stopping`.
    [[nodiscard]] uint64_t wait_for_other(uint64_t known, const std::atomic<bool>& stopping);
    [[nodiscard]] uint64_t elected() const { return elected_; }
    void wake();
    void begin(uint64_t term);
    void end() { term_ = 0; }

  private:
    std::function<bool()> lease_;  // empty on a single node
    std::atomic<uint64_t> elected_{0};
    std::atomic<bool> took_over_{false};
    std::atomic<uint64_t> term_{0};
    std::atomic<uint64_t> fence_{0};
    std::mutex mutex_;  // held while elected_ changes
    std::condition_variable changed_;
};

}  // namespace belfry::cluster
