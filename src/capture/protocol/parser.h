#pragma once

#include "capture/events.h"
#include "table/schemas.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

namespace belfry::capture {

/// The values of the `protocol` column, as Pixie numbers them.
enum class Protocol : uint8_t {
    unknown,
    http,
    http2,
    mysql,
    cql,
    pgsql,
    dns,
    redis,
    nats,
    mongodb,
    kafka,
    mux,
    amqp,
    tls
};

enum class Sender : uint8_t { client, server };

/// A part of a byte stream, split at any point, or one whole datagram.
struct Chunk {
    std::string_view bytes;
    uint64_t missing_bytes = 0;  // follow `bytes` in the stream, but were not captured
    int64_t time_ns = 0;

    [[nodiscard]] uint64_t size() const { return bytes.size() + missing_bytes; }
    /// Removes and returns up to that many bytes, captured or not.
    Chunk take(uint64_t bytes_max) {
        Chunk part{.bytes = bytes.substr(0, bytes_max), .time_ns = time_ns};
        part.missing_bytes = std::min(missing_bytes, bytes_max - part.bytes.size());
        bytes.remove_prefix(part.bytes.size());
        missing_bytes -= part.missing_bytes;
        return part;
    }
};

/// A request with its response. Views are valid during the call.
struct Exchange {
    table::TableId table = table::TableId::http_events;
    int64_t start_ns = 0;  // first byte of the request
    int64_t end_ns = 0;    // last byte of the response
    /// The protocol's own columns, without those that identify the connection and without `latency`.
    std::span<const table::Cell> cells;

    // For service metrics
    std::string_view operation;  // "GET", "SELECT", "Produce"; empty: not counted as a request
    std::string_view path;       // HTTP only
    std::string_view target;     // the path with its query; only `ExchangeWriter` sees it
    std::string_view host;       // HTTP only
    std::string_view route;      // set by `ExchangeWriter` if it is configured, or in metadata mode
    int http_status = 0;
    bool failed = false;
    bool status_unknown = false;  // it may have failed
    bool is_span_export = false;
    bool may_lack_route = false;  // HTTP 404 or 405
    uint64_t request_count = 1;   // one AMQP frame can reject many publications
};

class ExchangeSink {
  public:
    virtual ~ExchangeSink() = default;
    virtual void emit(const Exchange& exchange) = 0;
    /// A request or response was discarded because its counterpart was not captured.
    virtual void count_discarded() = 0;
    /// The same because of a limit or a gap, so scripts get a warning.
    void count_lost() {
        count_discarded();
        warn_of_loss();
    }
    /// Requests may be missing, but their number is not known.
    virtual void warn_of_loss() {}
    /// A DNS response has resolved `name` to `address`.
    virtual void resolved(const Endpoint& /*address*/, std::string_view /*name*/) {}
    /// Whether a response may be missing because the kernel has dropped events, of any socket, since that time.
    [[nodiscard]] virtual bool dropped_events_since(int64_t /*time_ns*/) { return false; }
    /// Whether this client's server is captured too, and has read from the connection since that time.
    [[nodiscard]] virtual bool server_read_since(int64_t /*time_ns*/) { return false; }
};

struct ParserOptions {
    Transport transport = Transport::stream;
    size_t body_bytes_max = 1024;  // longer bodies and statements are truncated
    /// Replace the credentials that only the protocol can identify, such as the arguments of Redis' AUTH.
    bool redact = true;
    bool is_midstream = false;       // the connection has had messages that this parser has not seen
    uint64_t connection_number = 0;  // identifies the connection to users; 0 if unknown
    const bool* wants_values = nullptr;
    bool may_miss_first_read = false;  // TLS uprobes miss a call that was pending when they attached

    /// False while no values of this connection can be stored, so that parsers need not copy or redact them. It can change
    /// between calls. It only saves work: `ExchangeWriter` enforces metadata mode, whatever a parser emits.
    [[nodiscard]] bool keeps_values() const { return wants_values == nullptr || *wants_values; }
};

/// The observed process has closed its socket, or has exited.
struct SocketClose {
    Sender side = Sender::client;
    int64_t time_ns = 0;
    bool by_server = false;  // the server is known to have closed first
};

/// A parser holds at most this much, whatever the lengths on the wire say.
inline constexpr size_t PARSER_BYTES_MAX = 1 << 20;

/// Parses both directions of one connection, which may have begun before capture did. One thread.
class Parser {
  public:
    enum class State : uint8_t {
        parsing,
        lost,      // the bytes do not fit the protocol; it is inferred again from later bytes
        switched,  // the connection continues in another protocol, as after STARTTLS or 101 Switching Protocols
        opaque,    // the same, but no parser supports that protocol
    };

    virtual ~Parser() = default;
    [[nodiscard]] virtual State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) = 0;
    /// Reports the requests that the close leaves without a response. `close` follows.
    virtual void fail_unanswered(const SocketClose& /*socket_close*/, ExchangeSink& /*sink*/) {}
    /// Reports the pending requests as failed, because an ICMP error says that their server is unreachable.
    virtual void fail_unreachable(int64_t /*time_ns*/, ExchangeSink& /*sink*/) {}
    /// Reports the requests that have timed out, and releases unused buffers. Called periodically.
    virtual void expire(int64_t /*now_ns*/, ExchangeSink& /*sink*/) {}
    /// Parsing ends: the connection was closed, evicted or idle, or its bytes were rejected.
    virtual void close(int64_t /*time_ns*/, ExchangeSink& /*sink*/) {}
    /// Whether a handshake has proved the protocol before the first row, so that no other parser may replace this one.
    [[nodiscard]] virtual bool is_confirmed() const { return false; }
    /// An estimate of the heap memory in use, for the common budget of all connections.
    [[nodiscard]] virtual size_t memory_bytes() const = 0;
};

enum class Match : uint8_t {
    no,
    need_more,    // the bytes are a prefix of a message of this protocol
    from_client,  // they begin a request
    from_server,  // they begin a greeting or a response
};

struct ProtocolSpec {
    Protocol protocol = Protocol::unknown;
    std::string_view name;
    /// Examines the bytes at the beginning of a message in either direction.
    /// It checks several fields, because other traffic must not match.
    Match (*match)(std::string_view bytes, Transport transport) = nullptr;
    std::unique_ptr<Parser> (*make)(const ParserOptions& options) = nullptr;
};

/// In the order of inference: the most distinctive first.
[[nodiscard]] std::span<const ProtocolSpec> protocols();

}  // namespace belfry::capture
