#pragma once

#include "cluster/links/links.h"
#include "fleet/hub.h"
#include "fleet/registry.h"

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <vector>

namespace belfry::fleet {

/// Runs a task on all other nodes. Each cluster node relays it to the agents that are connected to it, so an agent needs a
/// channel to only one. Any thread.
class FanOut {
  public:
    /// The references outlive this.
    struct Parts {
        const Clock& clock;
        const catalog::Catalog& catalog;
        Hub& hub;
        cluster::Links* links = nullptr;  // null on a single node
        query::BudgetLimits limits;       // for the tasks of other cluster nodes
        TaskHandler handler;              // runs them here
    };
    explicit FanOut(Parts parts);
    ~FanOut();
    FanOut(const FanOut&) = delete;
    FanOut& operator=(const FanOut&) = delete;

    [[nodiscard]] bool reaches_other_nodes(std::string_view tenant, bool includes_servers) const;
    /// Sends the task. Unread chunks are charged to `budget`. Both it and this outlive the stream.
    [[nodiscard]] std::unique_ptr<ResponseStream> start(const Task& task, query::Budget& budget) const;

    /// Relayed tasks wait on the RPC threads, which also carry forwarded writes.
    static constexpr uint32_t RELAYS_MAX = 8;

  private:
    using CancelFlag = std::shared_ptr<std::atomic<bool>>;
    class Stream;

    [[nodiscard]] Result<std::string> receive(cluster::NodeId from, std::string_view request);
    [[nodiscard]] Result<std::string> relay(cluster::NodeId from, std::string_view number, const Task& task);
    [[nodiscard]] Result<std::string> run_relayed(cluster::NodeId from,
                                                  std::string_view number,
                                                  const Task& task,
                                                  const CancelFlag& cancelled) const;
    void cancel_relay(cluster::NodeId from, std::string_view number);

    const Parts parts_;
    const ParsedDocuments<RegisteredAgent> agents_;
    mutable std::atomic<uint64_t> next_task_number_;

    mutable std::mutex mutex_;  // guards what follows
    mutable std::map<std::string, ChunkQueue*, std::less<>>
        streams_;  // of the tasks that this node has sent, by number
    std::map<std::pair<cluster::NodeId, std::string>, CancelFlag> relays_;  // by sender and task number
    bool is_stopping_ = false;
};

}  // namespace belfry::fleet
