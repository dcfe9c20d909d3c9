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
    /// One response for each node that should run the task, ordered by name; an unreachable node has an error. `meanwhile`
    /// does this node's own share. The responses stay charged to `budget`.
    [[nodiscard]] Result<std::vector<NodeResponse>> gather(const Task& task,
                                                           query::Budget& budget,
                                                           const std::function<Status()>& meanwhile) const;

    /// Relayed tasks wait on the RPC threads, which also carry forwarded writes.
    static constexpr uint32_t RELAYS_MAX = 8;

  private:
    using CancelFlag = std::shared_ptr<std::atomic<bool>>;

    [[nodiscard]] Result<std::string> relay(cluster::NodeId from, std::string_view request);
    [[nodiscard]] Result<std::string> run_relayed(const Task& task, const CancelFlag& cancelled) const;
    void cancel_relay(cluster::NodeId from, std::string_view number);
    void add_agents(const Task& task, std::vector<NodeResponse> received, std::vector<NodeResponse>& out) const;

    const Parts parts_;
    const ParsedDocuments<RegisteredAgent> agents_;
    mutable std::atomic<uint64_t> next_task_number_;

    std::mutex mutex_;                                                      // guards both below
    std::map<std::pair<cluster::NodeId, std::string>, CancelFlag> relays_;  // by sender and task number
    bool is_stopping_ = false;
};

}  // namespace belfry::fleet
