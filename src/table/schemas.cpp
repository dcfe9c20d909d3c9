#include "table/schemas.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace belfry::table {
namespace {

Field text(const char* name, const char* description, Semantic semantic = Semantic::none) {
    return {name, Type::string, semantic, Pattern::general, description};
}
Field payload(const char* name, const char* description, Pattern pattern = Pattern::general) {
    return {name, Type::string, Semantic::none, pattern, description, true};
}
Field json_payload(const char* name, const char* description) {
    return payload(name, description, Pattern::structured);
}
Field json_text(const char* name, const char* description) {
    return {name, Type::string, Semantic::none, Pattern::structured, description};
}
Field integer(const char* name, const char* description, Semantic semantic = Semantic::none) {
    return {name, Type::int64, semantic, Pattern::general, description};
}
Field code(const char* name, const char* description, Semantic semantic = Semantic::none) {
    return {name, Type::int64, semantic, Pattern::general_enum, description};
}
Field counter(const char* name, const char* description, Semantic semantic = Semantic::none) {
    return {name, Type::int64, semantic, Pattern::metric_counter, description};
}
Field gauge(const char* name, const char* description, Semantic semantic = Semantic::none) {
    return {name, Type::int64, semantic, Pattern::metric_gauge, description};
}
Field flag(const char* name, const char* description) {
    return {name, Type::boolean, Semantic::none, Pattern::general_enum, description};
}
Field percent(const char* name, const char* description) {
    return {name, Type::float64, Semantic::none, Pattern::metric_gauge, description};
}

Relation joined(std::initializer_list<Relation> parts) {
    Relation out;
    for (const Relation& part : parts)
        out.insert(out.end(), part.begin(), part.end());
    return out;
}

/// Groups of columns that several tables share.
struct SharedColumns {
    Relation time = {{"time_", Type::time64ns, Semantic::none, Pattern::metric_counter, "Time of the event"}};
    Relation process = joined({time, {{"upid", Type::uint128, Semantic::upid, Pattern::general, "Unique process ID"}}});
    Relation remote = {text("remote_addr", "Address of the peer", Semantic::ip_address),
                       integer("remote_port", "Port of the peer", Semantic::port)};
    Relation local = {text("local_addr", "Address of the process", Semantic::ip_address),
                      integer("local_port", "Port of the process", Semantic::port)};
    Relation role = {code("trace_role", "1 if the process is the client, 2 if it is the server")};
    Relation latency = {
        gauge("latency", "Time from the first request byte to the last response byte", Semantic::duration_ns)};
    Field queue_time = gauge(
        "queue_time", "Part of the latency that is attributed to other pipelined statements", Semantic::duration_ns);
    Relation other_side = {
        {"remote_upid", Type::uint128, Semantic::upid, Pattern::general, "The peer, if it is captured on this node"},
        flag("remote_traced", "Whether the peer has rows for this connection too")};
    Relation socket = joined({process, remote, local, role, {flag("encrypted", "Whether the connection uses TLS")}});

    [[nodiscard]] Relation exchange(const Relation& columns) const {
        return joined({socket, columns, latency, other_side});
    }
};

std::vector<Schema> protocol_schemas(const SharedColumns& shared) {
    return {
        {TableId::http_events, "http_events", "HTTP/1, HTTP/2 and gRPC requests",
         shared.exchange({code("major_version", "HTTP major version"), code("minor_version", "HTTP minor version"),
                          code("content_type", "1 for JSON, 2 for gRPC, otherwise 0"),
                          json_payload("req_headers", "Request headers as JSON"),
                          text("req_method", "Request method", Semantic::http_req_method),
                          text("req_path", "Request path and query"),
                          payload("req_body", "Beginning of the request body"),
                          gauge("req_body_size", "Size of the whole request body", Semantic::bytes),
                          json_payload("resp_headers", "Response headers as JSON"),
                          code("resp_status", "Response status code", Semantic::http_resp_status),
                          text("resp_message", "Reason phrase", Semantic::http_resp_message),
                          payload("resp_body", "Beginning of the response body"),
                          gauge("resp_body_size", "Size of the whole response body", Semantic::bytes)})},
        {TableId::http2_messages, "http2_messages.beta", "HTTP/2 requests and responses, one row each",
         joined({shared.process,
                 shared.remote,
                 shared.role,
                 {integer("stream_id", "HTTP/2 stream ID"), json_payload("headers", "Headers as JSON"),
                  payload("body", "Beginning of the body"),
                  gauge("body_size", "Size of the whole body", Semantic::bytes)}})},
        {TableId::mysql_events, "mysql_events", "MySQL and MariaDB commands",
         shared.exchange({code("req_cmd", "Command code"), payload("req_body", "Statement or arguments"),
                          code("resp_status", "0 unknown, 1 no response, 2 OK, 3 error"),
                          payload("resp_body", "Summary of the response"), shared.queue_time})},
        {TableId::pgsql_events, "pgsql_events", "PostgreSQL commands",
         shared.exchange({text("req_cmd", "Message type"), payload("req", "Statement"),
                          code("resp_status", "0 unknown, 2 OK, 3 error"), payload("resp", "Summary of the response"),
                          shared.queue_time})},
        {TableId::redis_events, "redis_events", "Redis commands",
         shared.exchange({text("req_cmd", "Command"), payload("req_args", "Arguments"), payload("resp", "Reply")})},
        {TableId::dns_events, "dns_events", "DNS lookups",
         shared.exchange({json_text("req_header", "Query header as JSON"), json_text("req_body", "Questions as JSON"),
                          json_text("resp_header", "Response header as JSON"),
                          json_text("resp_body", "Answers as JSON")})},
        {TableId::kafka_events, "kafka_events.beta", "Kafka requests",
         shared.exchange({code("req_cmd", "API key"), text("client_id", "Client ID"),
                          json_text("req_body", "Topics and partitions of the request as JSON"),
                          json_text("resp", "Response as JSON")})},
        {TableId::mongodb_events, "mongodb_events", "MongoDB commands",
         shared.exchange({text("req_cmd", "Command"), json_payload("req_body", "Command document as JSON"),
                          text("resp_status", "Status of the reply"),
                          json_payload("resp_body", "Reply document as JSON")})},
        {TableId::nats_events, "nats_events.beta", "NATS messages",
         joined({shared.socket,
                 {text("cmd", "Command"), json_payload("body", "Arguments and payload as JSON"),
                  text("resp", "Acknowledgment")},
                 shared.other_side})},
        {TableId::amqp_events, "amqp_events", "AMQP 0-9-1 frames",
         shared.exchange({code("frame_type", "Frame type"), integer("channel", "Channel"),
                          code("req_class_id", "Class of the request"), code("req_method_id", "Method of the request"),
                          code("resp_class_id", "Class of the response"),
                          code("resp_method_id", "Method of the response"), json_payload("req_msg", "Request as JSON"),
                          json_payload("resp_msg", "Response as JSON")})},
        {TableId::cql_events, "cql_events", "Cassandra (CQL) requests",
         shared.exchange({code("req_op", "Request opcode"), payload("req_body", "Statement or arguments"),
                          code("resp_op", "Response opcode"), payload("resp_body", "Summary of the response")})},
        {TableId::mux_events, "mux_events", "Finagle Mux requests",
         shared.exchange({code("req_type", "Message type")})},
        {TableId::tls_events, "tls_events", "TLS handshakes",
         joined({shared.process,
                 shared.remote,
                 shared.local,
                 shared.role,
                 {code("req_type", "TLS record type"), json_text("req_body", "ClientHello as JSON"),
                  json_text("resp_body", "ServerHello as JSON")},
                 shared.latency,
                 shared.other_side})},
    };
}

std::vector<Schema> connection_schemas(const SharedColumns& shared) {
    return {
        {TableId::conn_stats, "conn_stats", "Connection counts and traffic per process and peer",
         joined(
             {shared.process,
              shared.remote,
              shared.role,
              {code("addr_family", "Address family"),
               code("protocol", "Detected protocol"),
               flag("ssl", "Whether the connections use TLS"),
               counter("conn_open", "Connections opened"),
               counter("conn_close", "Connections closed"),
               gauge("conn_active", "Open connections"),
               counter("bytes_sent", "Bytes sent", Semantic::bytes),
               counter("bytes_recv", "Bytes received", Semantic::bytes),
               {"counted_since", Type::time64ns, Semantic::none, Pattern::general, "When the counters were zero"}}})},
        {TableId::tcp_stats_events, "tcp_stats_events", "TCP traffic and retransmissions per interval",
         joined({shared.process,
                 shared.local,
                 shared.remote,
                 {gauge("tx", "Bytes sent", Semantic::bytes), gauge("rx", "Bytes received", Semantic::bytes),
                  gauge("retransmits", "Retransmitted segments")}})},
        {TableId::connect_failures, "connect_failures", "Failed connection attempts",
         joined({shared.process, shared.remote, {code("errno", "Error number"), text("error", "Error message")}})},
    };
}

std::vector<Schema> process_schemas(const SharedColumns& shared) {
    const Relation failure = {code("status", "0 if it works, otherwise an error code"),
                              text("error", "Reason for the failure")};
    const Relation connector = {text("source_connector", "Data source")};
    return {
        {TableId::process_stats, "process_stats", "CPU, memory and I/O per process",
         joined({shared.process,
                 {counter("major_faults", "Major page faults"), counter("minor_faults", "Minor page faults"),
                  counter("cpu_utime_ns", "CPU time in user mode", Semantic::duration_ns),
                  counter("cpu_ktime_ns", "CPU time in kernel mode", Semantic::duration_ns),
                  gauge("num_threads", "Threads"), gauge("vsize_bytes", "Virtual memory", Semantic::bytes),
                  gauge("rss_bytes", "Resident memory", Semantic::bytes),
                  counter("rchar_bytes", "Bytes read, including cached reads", Semantic::bytes),
                  counter("wchar_bytes", "Bytes written, including cached writes", Semantic::bytes),
                  counter("read_bytes", "Bytes read from storage", Semantic::bytes),
                  counter("write_bytes", "Bytes written to storage", Semantic::bytes)}})},
        {TableId::network_stats, "network_stats", "Interface counters per network namespace",
         joined({shared.time,
                 {text("pod_id", "Pod that owns the namespace"), counter("rx_bytes", "Bytes received", Semantic::bytes),
                  counter("rx_packets", "Packets received"), counter("rx_errors", "Receive errors"),
                  counter("rx_drops", "Received packets dropped"), counter("tx_bytes", "Bytes sent", Semantic::bytes),
                  counter("tx_packets", "Packets sent"), counter("tx_errors", "Transmit errors"),
                  counter("tx_drops", "Outgoing packets dropped")}})},
        {TableId::stack_traces, "stack_traces.beta", "CPU profile samples",
         joined({shared.process,
                 {integer("stack_trace_id", "ID of the stack trace"),
                  text("stack_trace", "Frames from the root, separated by semicolons"), gauge("count", "Samples"),
                  integer("period", "CPU time of one sample", Semantic::duration_ns)}})},
        {TableId::jvm_stats, "jvm_stats", "Heap and garbage collection per JVM",
         joined({shared.process,
                 {counter("young_gc_time", "Time in young generation collections", Semantic::duration_ns),
                  counter("full_gc_time", "Time in full collections", Semantic::duration_ns),
                  gauge("used_heap_size", "Heap in use", Semantic::bytes),
                  gauge("total_heap_size", "Committed heap", Semantic::bytes),
                  gauge("max_heap_size", "Maximum heap", Semantic::bytes)}})},
        {TableId::proc_exit_events, "proc_exit_events", "Processes that exited with an error or a signal",
         joined({shared.process,
                 {integer("exit_code", "Exit code"), integer("signal", "Signal"), text("comm", "Process name")}})},
        {TableId::stirling_error, "stirling_error", "State of each data source",
         joined({shared.process, connector, failure, {text("context", "What was attempted")}})},
        {TableId::probe_status, "probe_status", "State of each probe",
         joined({shared.process,
                 connector,
                 {text("tracepoint", "Probe")},
                 failure,
                 {json_text("info", "Details as JSON")}})},
        {TableId::proc_stat, "proc_stat", "CPU use of the host",
         joined({shared.time,
                 {percent("system_percent", "Time in kernel mode"), percent("user_percent", "Time in user mode"),
                  percent("idle_percent", "Idle time")}})},
        {TableId::process_cpu, "process_cpu",
         "CPU time and disk I/O per process and sampling period, including short-lived processes",
         joined({shared.process,
                 {gauge("cpu_ns", "CPU time in the period", Semantic::duration_ns),
                  integer("period", "Time since the previous sample", Semantic::duration_ns),
                  gauge("read_bytes", "Bytes read from storage in the period", Semantic::bytes),
                  gauge("write_bytes", "Bytes written to storage in the period", Semantic::bytes)}})},
    };
}

std::vector<Schema> make_schemas() {
    const SharedColumns shared;
    std::vector<Schema> all;
    for (const auto group : {protocol_schemas, connection_schemas, process_schemas})
        for (Schema& schema : group(shared))
            all.push_back(std::move(schema));
    for (Schema& schema : all)
        if (std::ranges::any_of(schema.relation, &Field::payload))
            schema.relation.push_back(flag(METADATA_ONLY_COLUMN, "Whether the payload columns hold no values"));
    return all;
}

}  // namespace

std::span<const Schema> schemas() {
    static const std::vector<Schema> all = make_schemas();
    return all;
}

Relation script_relation(const Schema& schema) {
    return {schema.relation.begin(), schema.relation.end() - (schema.has_payloads() ? 1 : 0)};
}

const Schema& schema_of(TableId id) {
    return schemas()[static_cast<size_t>(id)];
}

}  // namespace belfry::table
