#pragma once

#include "table/types.h"

#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::table {

/// The tables that capture fills. They always exist; a table whose probe is off is empty.
enum class TableId : uint8_t {
    http_events,
    http2_messages,
    mysql_events,
    pgsql_events,
    redis_events,
    dns_events,
    kafka_events,
    mongodb_events,
    nats_events,
    amqp_events,
    cql_events,
    mux_events,
    tls_events,
    conn_stats,
    tcp_stats_events,
    connect_failures,
    process_stats,
    network_stats,
    stack_traces,
    jvm_stats,
    proc_exit_events,
    stirling_error,
    probe_status,
    proc_stat,
    process_cpu,
};

/// The last column of each table with payload columns. It is false in the rows of earlier releases. Scripts do not see it.
inline constexpr const char* METADATA_ONLY_COLUMN = "metadata_only";

struct Schema {
    TableId id;
    std::string_view name;
    std::string_view description;
    Relation relation;  // the first column is `time_`

    [[nodiscard]] bool has_payloads() const { return relation.back().name == METADATA_ONLY_COLUMN; }
};

/// In the order of `TableId`.
[[nodiscard]] std::span<const Schema> schemas();
[[nodiscard]] const Schema& schema_of(TableId id);
/// The columns that scripts can read, with the same indexes.
[[nodiscard]] Relation script_relation(const Schema& schema);

/// Receives captured rows, which are already redacted. Any thread.
class RowSink {
  public:
    virtual ~RowSink() = default;
    /// One cell per column of the table's schema. Rows arrive roughly, but not strictly, in time order.
    virtual void append(TableId table, std::span<const Cell> row) = 0;
    /// Rows up to this time are missing, because a limit was reached.
    virtual void note_loss(TableId /*table*/, int64_t /*time_ns*/) {}
};

}  // namespace belfry::table
