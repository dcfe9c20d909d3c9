#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "cluster/links/links.h"
#include "cluster/membership/node_file.h"
#include "config/config.h"
#include "datapath/layout.h"
#include "raft/log.h"

#include <atomic>
#include <csignal>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace belfry::cluster {

/// What the components of a running node have opened; each ends before its owner does.
struct ClusterParts {
    Links* links = nullptr;
    RaftLog* raft = nullptr;
    RaftLog* topics = nullptr;          // users' topics: a group of their own
    std::atomic<bool> stopping{false};  // long waits end
    std::atomic<bool> restarting{false};

    /// Stops the server and starts it again in the same process. Any thread.
    void restart();
};

/// A node of a cluster whose data directory is ready to be opened.
struct ClusterNode {
    NodeFile file;
    std::string secret;
    std::string address;                                     // where others reach it
    std::map<std::string, std::string> configured_settings;  // `file.settings` are in effect
    std::string configured_settings_hash;
    RaftLogConfig log;
    RaftLogConfig topics;
    std::shared_ptr<ClusterParts> parts = std::make_shared<ClusterParts>();
};

/// The process sends it to itself when a copy has to take the place of the stores: `serve` starts the server again.
inline constexpr int START_AGAIN = SIGUSR2;
/// The content of `Layout::copy_wanted` while the node could also start with the data that it has.
inline constexpr std::string_view DEFERRABLE_RESYNC = "deferrable\n";

/// Of the log of users' topics, in a cluster and without one.
[[nodiscard]] journal::JournalConfig journal_of_topics(const config::Config& config, const datapath::Layout& data);
/// How this node greets others.
[[nodiscard]] Greeting greeting_of(const ClusterNode& node, const config::Config& config);
/// The links to all members that the node's file names.
[[nodiscard]] std::vector<Links::Peer> peers_of(const std::vector<Member>& members, NodeId self);

/// The addresses in `cluster.join`.
[[nodiscard]] Result<std::vector<net::Address>> seeds_of(const config::Config& config);

/// What stands before a node's components: makes the data directory that of the first node of a cluster, or joins one,
/// or fetches the copy of the stores that this node lacks. It may take as long as that copy.
class ClusterStart {
  public:
    struct Parts {
        FileSystem& files;             // outlives this
        Clock& clock;                  // outlives this
        const config::Config& config;  // outlives this
        const datapath::Layout& data;  // outlives this
        std::string host_name;
        std::function<bool()> stopped;  // somebody wants the process to end
    };
    explicit ClusterStart(Parts parts) : parts_(std::move(parts)) {}

    /// Nothing: this server is alone.
    [[nodiscard]] Result<std::optional<ClusterNode>> prepare();

    static constexpr int64_t PAUSE_MS = 1'000;  // between attempts to reach somebody
    static constexpr int64_t CALL_MS = 30'000;
    static constexpr int64_t SNAPSHOT_MS = 3'600'000;  // of everything that is stored, on the other side

  private:
    [[nodiscard]] Result<std::string> secret(bool may_make) const;
    [[nodiscard]] Result<std::string> own_address(const std::optional<NodeFile>& known) const;
    /// An error when nodes of a running cluster expect a member at this node's address.
    [[nodiscard]] Status check_no_cluster_exists(const ClusterNode& node) const;
    [[nodiscard]] Status found(ClusterNode& node) const;
    /// Joins through one of these addresses. If they include this node and no cluster exists, one of them creates it.
    /// `replaces`: the ID that this node had before it lost its vote, or 0.
    [[nodiscard]] Status join(ClusterNode& node, const std::vector<net::Address>& seeds, NodeId replaces) const;
    [[nodiscard]] Status ask_to_join(Links& links, NodeId member, Greeting self, ClusterNode& node) const;
    [[nodiscard]] Status save_settings(ClusterNode& node) const;
    /// Gives a member usable logs and stores, by a resync if necessary.
    [[nodiscard]] Status recover(ClusterNode& node, bool has_just_joined) const;
    [[nodiscard]] Status rejoin_if_vote_is_lost(ClusterNode& node) const;
    /// `Links::call`, canceled when the process is asked to stop.
    [[nodiscard]] Result<std::string> call(
        Links& links, NodeId to, Call what, std::string_view body, int64_t timeout_ms) const;
    [[nodiscard]] Status check_not_removed() const;
    [[nodiscard]] Status copy(ClusterNode& node) const;
    [[nodiscard]] bool has_logs() const;
    /// Cancels a deferrable resync, so that this node can restore the quorum. False: the node cannot start without the copy.
    [[nodiscard]] Result<bool> defer_resync() const;
    /// Asks a member for the current members, because the leader may have joined while this node was down.
    [[nodiscard]] Status refresh_members(Links& links, NodeId member, ClusterNode& node) const;
    [[nodiscard]] Status copy_from(Links& links, NodeId leader, const ClusterNode& node) const;
    [[nodiscard]] Status pause(int64_t pause_ms = PAUSE_MS) const;

    const Parts parts_;
};

/// The content of cluster.secret_file.
[[nodiscard]] Result<std::string> read_secret_file(FileSystem& files, const std::string& path);

}  // namespace belfry::cluster
