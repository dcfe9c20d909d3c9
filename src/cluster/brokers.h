#pragma once

#include "cluster/node_context.h"
#include "kafka/service.h"

namespace belfry::cluster {

/// The nodes as Kafka clients see them, from the addresses in their handshakes.
[[nodiscard]] kafka::Brokers kafka_brokers(const NodeContext& context);
/// Forwards a change of users' topics to their leader, and returns its response.
[[nodiscard]] Result<std::string> forward_topic_change(const NodeContext& context, const std::string& change);

}  // namespace belfry::cluster
