#pragma once

#include "base/result.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::cluster {

/// A member's number, from 1 on; never given to another node again.
using NodeId = uint32_t;

/// What messages between two nodes are for. Each channel has one receiver.
enum class Channel : uint8_t {
    own_log,      // raft of Belfry's own topics
    user_topics,  // raft of users' topics
    shard_reports,
    shard_reads,
    fleet_tasks,
    leader_tasks,
};

/// Carries messages between the nodes of a cluster. Functions may be called on any thread.
class Transport {
  public:
    virtual ~Transport() = default;

    /// Takes the message and returns at once. Messages of a channel arrive once and in order, or not at all: what an older
    /// connection still held when a new one began is dropped.
    virtual void send(NodeId to, Channel channel, std::string message) = 0;
    /// `receive` is called for one message at a time, and must not wait. Null: for nobody any more; when `on_message` returns
    /// the one before is not running and is not called again.
    using Receive = std::function<void(NodeId from, std::string message)>;
    virtual void on_message(Channel channel, Receive receive) = 0;
};

}  // namespace belfry::cluster
