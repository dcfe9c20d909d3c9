#pragma once

#include "cluster/links/links.h"
#include "cluster/links/read_exchange.h"
#include "fleet/hub.h"
#include "fleet/registry.h"

#include <memory>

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

    /// How many tasks of other cluster nodes may run here at once.
    static constexpr uint32_t RELAYS_MAX = 8;

  private:
    class Stream;

    [[nodiscard]] Status relay(const cluster::ReadExchange::Served& served) const;

    const Parts parts_;
    const ParsedDocuments<RegisteredAgent> agents_;
    std::unique_ptr<cluster::ReadExchange> exchange_;  // null on a single node
};

}  // namespace belfry::fleet
