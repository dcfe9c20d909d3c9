#pragma once

#include "cluster/links/read_exchange.h"
#include "shard/directory.h"

#include <array>
#include <shared_mutex>

namespace belfry::shard {

/// The numbers are part of the protocol between nodes.
enum class LeaderTask : uint8_t { scrape, rule_query };

/// Runs the CPU-intensive part of the leader's work on the other nodes. The leader keeps the schedule and the state, and does a
/// task itself after any error, so a task must be repeatable. Any thread.
class LeaderTasks {
  public:
    using Canceled = std::shared_ptr<const std::atomic<bool>>;
    using Handler = std::function<Result<std::string>(std::string_view request, const Canceled& canceled)>;
    using Send = std::function<void(cluster::NodeId to, std::string message)>;

    /// The references outlive this.
    LeaderTasks(const Clock& clock, const ShardDirectory& directory, cluster::NodeId self, Send send);

    /// Null removes it, and waits for its running calls.
    void set_handler(LeaderTask task, Handler handler);
    void receive(cluster::NodeId from, std::string_view message) { exchange_.receive(from, message); }
    void cancel_tasks_of(cluster::NodeId leader) { exchange_.cancel_reads_of(leader); }
    void stop() { exchange_.stop(); }

    /// The same node for a key as long as it is healthy. 0 if no other node can take tasks.
    [[nodiscard]] cluster::NodeId choose(uint64_t key) const { return directory_.choose_worker(key, self_); }
    /// `check` is called while it waits.
    [[nodiscard]] Result<std::string> run(cluster::NodeId node,
                                          LeaderTask task,
                                          std::string_view request,
                                          const std::function<Status()>& check);

    /// Well below what a link queues.
    static constexpr size_t REQUEST_BYTES_MAX = 16 << 20;

  private:
    struct Place {
        std::shared_mutex mutex;  // shared while the handler runs
        Handler handler;
    };
    [[nodiscard]] Status serve(const cluster::ReadExchange::Served& served);

    const ShardDirectory& directory_;
    const cluster::NodeId self_;
    std::array<Place, 2> places_;
    cluster::ReadExchange exchange_;
};

}  // namespace belfry::shard
