#pragma once

#include "raft/log.h"
#include "support/faulty_file.h"
#include "support/http_fixture.h"

#include <map>

namespace belfry::tests {

/// Carries messages between the nodes of one process: at once, and on the sender's thread.
class MemoryNetwork {
  public:
    class Port final : public cluster::Transport {
      public:
        Port(MemoryNetwork& network, cluster::NodeId node) : network_(network), node_(node) {}
        void send(cluster::NodeId to, cluster::Channel channel, std::string message) override;
        void on_message(cluster::Channel channel, Receive receive) override;

      private:
        friend class MemoryNetwork;
        MemoryNetwork& network_;
        const cluster::NodeId node_;
        std::mutex mutex_;  // guards `receivers_`; held while one of them runs
        std::map<cluster::Channel, Receive> receivers_;
        std::atomic<bool> cut_{false};
    };

    Port& port(cluster::NodeId node);
    /// Nothing reaches the node, and nothing comes from it.
    void cut(cluster::NodeId node, bool is_cut) { port(node).cut_ = is_cut; }

  private:
    std::mutex mutex_;  // guards `ports_`
    std::map<cluster::NodeId, std::unique_ptr<Port>> ports_;
};

/// The logs of a cluster in one process, each on a disk in memory.
class RaftNodes {
  public:
    explicit RaftNodes(int64_t election_ms = 2'000) : election_ms_(election_ms) {}

    /// Node 1 leads, and the others vote.
    void begin(cluster::NodeId count = 3);
    /// Closes the node's log first when it is open.
    cluster::RaftLog& open(cluster::NodeId node);
    std::unique_ptr<cluster::RaftLog> open_unowned(cluster::NodeId node);
    /// As a process that is killed.
    void kill(cluster::NodeId node);
    /// Waits until one of the nodes here takes writes.
    cluster::RaftLog& leader();
    /// Moves leadership there.
    void let_lead(cluster::NodeId node);
    void join(cluster::NodeId node);

    [[nodiscard]] cluster::RaftLogConfig config(cluster::NodeId node) const;
    FaultyFileSystem& files(cluster::NodeId node);

    MemoryNetwork network;
    journal::JournalConfig journal{.directory = "/log", .segment_bytes = 64 << 10};
    int64_t heartbeat_ms = 10;  // of nodes that are opened from now on

  private:
    const int64_t election_ms_;
    std::map<cluster::NodeId, std::unique_ptr<FaultyFileSystem>> files_;

  public:
    std::map<cluster::NodeId, std::unique_ptr<cluster::RaftLog>> logs;  // they go first
};

}  // namespace belfry::tests
