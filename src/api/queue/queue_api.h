#pragma once

#include "api/queue/subscribers.h"
#include "api/queue/transaction_waiters.h"
#include "base/json.h"
#include "http/route_table.h"
#include "kafka/broker.h"
#include "kafka/groups.h"
#include "kafka/partition_quota.h"
#include "kafka/transactions.h"

#include <string_view>

namespace belfry::api {

/// What the routes work with; all of it outlives them.
struct QueueApiParts {
    kafka::Broker& broker;
    kafka::Groups& groups;
    kafka::Transactions& transactions;
    Subscribers& subscribers;
    kafka::PartitionQuota& partition_quota;
    TransactionWaiters& waiters;
};

/// Topics, their records and who reads them, for programs without a Kafka library and for the page Queue:
/// /api/v1/belfry/queue/...
void add_queue_routes(http::Router& router, const QueueApiParts& parts);

// The rows of the table, by what they are about.
void add_topic_rows(http::RouteTable<QueueApiParts>& rows);
void add_record_rows(http::RouteTable<QueueApiParts>& rows);
void add_group_rows(http::RouteTable<QueueApiParts>& rows);
void add_transaction_rows(http::RouteTable<QueueApiParts>& rows);
void add_written_rows(http::RouteTable<QueueApiParts>& rows);

/// [{"topic", "partition", "offset"}]: the next record to read of each.
[[nodiscard]] Result<kafka::Broker::Offsets> read_positions(const QueueApiParts& parts,
                                                            const http::Request& request,
                                                            const JsonView& positions);
/// The response that forbids the caller to move the offsets of `group` in these topics; nothing if it may.
[[nodiscard]] std::optional<http::Response> forbid_protected(const QueueApiParts& parts,
                                                             const http::Request& request,
                                                             const std::string& group,
                                                             const std::vector<std::string>& topics);
/// The topic names of a list of positions.
[[nodiscard]] std::vector<std::string> topics_in(const JsonView& positions);
/// A number among the parameters of a request.
[[nodiscard]] Result<uint64_t> number_param(const http::Request& request, std::string_view name, uint64_t fallback);
/// The topic that the path names.
[[nodiscard]] Result<kafka::TopicPtr> topic_of(const QueueApiParts& parts, const http::Request& request);

}  // namespace belfry::api
