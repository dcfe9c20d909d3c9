#pragma once

#include "cluster/node_context.h"
#include "journal/log.h"

#include <memory>

namespace belfry::cluster {

/// A node that can still run defers its resync when the cluster needs it for a quorum.
enum class Resync { required, deferrable };

/// The WAL of a cluster node. It reports elections to `context.leadership`. `corrupt`: the node needs a resync, which the next start
/// does.
[[nodiscard]] Result<std::unique_ptr<journal::Log>> open_replicated_wal(const NodeContext& context);
/// The same for users' topics, which elect their leader separately.
[[nodiscard]] Result<std::unique_ptr<journal::Log>> open_replicated_topics(const NodeContext& context);
/// Makes the next start copy the leader's stores, unless this node is the only member.
[[nodiscard]] Status request_resync(const NodeContext& context, bool with_topics, Resync kind = Resync::required);
/// Requests that, and restarts the server.
void start_resync(const NodeContext& context,
                  bool with_topics,
                  std::string_view reason,
                  Resync kind = Resync::required);
/// Before the WAL is closed.
void stop_following_elections(const ClusterNode& node);

}  // namespace belfry::cluster
