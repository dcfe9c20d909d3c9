#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "cluster/links/link_format.h"
#include "cluster/links/rpc.h"
#include "net/address.h"
#include "raft/transport.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::cluster {

/// What is known of the link to another node.
struct LinkState {
    NodeId node = 0;
    net::Address address;
    bool open = false;
    std::string error;           // why it is not open
    int64_t round_trip_ms = -1;  // -1: not known
    int64_t clock_ahead_ms = 0;  // its clock against ours, when it greeted
    Greeting greeting;           // the last one; `node` 0: none yet
};

/// The links of this node to all others: connects to each, again after pauses that grow, and takes the connections that
/// others make to the main port. What one node sends to another goes over the connection it made. Any thread.
class Links final : public Transport {
  public:
    struct Parts {
        Clock& clock;        // outlives this
        std::string secret;  // of the cluster
        Greeting self;
        /// Of a node that greets, beyond what links look at themselves; null: every one.
        std::function<Status(const Greeting&)> admits = {};
        size_t call_threads = 16;  // calls of others that may wait for the log at the same time
        /// More addresses at which members may be found. They are tried for one that was never reached, and while no majority is connected.
        std::vector<net::Address> seeds = {};
        /// A member reports that this node was removed. Runs on the links' thread, possibly more than once.
        std::function<void()> on_removed = {};
        /// Resolves a DNS name, before each connection attempt; null: the system's resolver.
        std::function<Result<std::vector<net::Address>>(const net::Address&)> resolve = {};
    };
    [[nodiscard]] static Result<std::unique_ptr<Links>> start(Parts parts);
    ~Links() override;
    Links(const Links&) = delete;
    Links& operator=(const Links&) = delete;

    struct Peer {
        NodeId node = 0;
        net::Address address;  // its host may be a DNS name
        friend bool operator==(const Peer&, const Peer&) = default;
    };
    /// All others; links to nodes that are not among them any more are closed. The address in a node's handshake takes
    /// precedence, and a member that is not listed yet is a peer while it is connected.
    void set_peers(std::vector<Peer> peers);
    /// Former members. Their connections are closed, and the next handshake tells them why.
    void set_removed(std::vector<NodeId> removed);
    /// ASKED, ASKED - 1, ... are placeholder IDs for nodes that are known only by an address in `cluster.join`.
    static constexpr NodeId ASKED = UINT32_MAX;
    static constexpr NodeId ASKED_COUNT = 1 << 16;
    /// The node may have failed: if it does not respond at once, calls that wait for it fail. Does not block.
    void probe(NodeId node);

    /// A connection to the main port that began with the preface of a link, and what came behind that.
    void take(int socket, std::string received);

    void send(NodeId to, Channel channel, std::string message) override;
    /// Null takes the receiver away, and returns when it runs no more. Not within a receiver.
    void on_message(Channel channel, Receive receive) override;

    /// Asks another node and waits. `unavailable` when there is no link; then it was not asked. The wait ends early when
    /// `cancelled` becomes true.
    [[nodiscard]] Result<std::string> call(
        NodeId to, Call call, std::string_view body, int64_t timeout_ms, const std::atomic<bool>* cancelled = nullptr);
    [[nodiscard]] RpcServer& rpc_server();
    [[nodiscard]] NodeId self() const;

    [[nodiscard]] std::vector<LinkState> states() const;

    static constexpr int64_t PAUSE_MIN_MS = 50;
    static constexpr int64_t PAUSE_MAX_MS = 2'000;
    static constexpr size_t UNSENT_BYTES_MAX = 64U << 20;  // to one node; more messages are dropped, calls refused
    static constexpr int64_t CLOCK_DIFFERENCE_MS = 1'000;  // more is a warning, and no reason to join

  private:
    struct Impl;
    explicit Links(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace belfry::cluster
