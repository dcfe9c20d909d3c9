#pragma once

#include "kafka/service.h"
#include "raft/log.h"

#include <atomic>
#include <thread>

namespace belfry::cluster {

/// Lets a node's broker lead when the node leads the log of the topics, and follow else. On a thread of its own.
class BrokerLeadership {
  public:
    struct Parts {
        const RaftLog& log;
        NodeId self = 0;
        kafka::Broker& broker;
        kafka::Transactions& transactions;
        kafka::Groups& groups;
    };
    /// All of them outlive it.
    explicit BrokerLeadership(const Parts& parts);
    ~BrokerLeadership();
    BrokerLeadership(const BrokerLeadership&) = delete;
    BrokerLeadership& operator=(const BrokerLeadership&) = delete;

  private:
    void run();
    /// Follows the log as far as it can; an error is tried again.
    [[nodiscard]] Status step();

    const Parts parts_;
    uint32_t led_term_ = 0;  // in which the broker leads; 0: it follows
    std::atomic<bool> stopping_{false};
    std::thread thread_;
};

}  // namespace belfry::cluster
