#pragma once

#include "capture/capture_config.h"
#include "capture/events.h"
#include "capture/protocol/parser.h"
#include "capture/tracker_stats.h"
#include "table/metadata.h"
#include "table/schemas.h"

#include <functional>
#include <memory>
#include <span>
#include <string_view>

namespace belfry::capture {

/// The process and the socket on which an exchange was seen.
struct ExchangeSide {
    table::Uint128 upid;
    Role role = Role::unknown;
    Protocol protocol = Protocol::unknown;
    Endpoint remote;
    bool exports_spans = false;  // it is the client of a span export
    uint64_t netns_inode = 0;
    table::Uint128 remote_upid;  // zero unless the other side is captured too
    bool remote_traced = false;  // it has rows for this connection too
};

/// What a TCP connection has transferred without producing requests, since it was last reported.
struct UnseenTraffic {
    uint64_t unparsed_bytes = 0;
    bool is_encrypted = false;  // otherwise, its protocol is not supported
    uint64_t gaps = 0;          // from dropped events
};

/// Each is optional and is called on the tracker's thread. Views are valid during the call.
struct TrackerCallbacks {
    /// The bytes on the wire are of no known protocol, or are encrypted. Plaintext from a TLS library is still wanted.
    std::function<void(uint64_t socket_id)> ignore_data;
    /// Follows each row of a protocol table, after redaction. The exchange's `path` has no query string.
    std::function<void(const ExchangeSide& side, const Exchange& exchange)> on_exchange;
    std::function<void(std::string_view address, std::string_view name)> on_dns_answer;
    /// A time that is not before the kernel last dropped an event, or 0 if it has dropped none.
    std::function<int64_t()> last_drop_ns;
    std::function<void(const ExchangeSide& side, int error)> on_connect_failed;
    std::function<void(const ExchangeSide& side, const UnseenTraffic& traffic)> on_unseen_traffic;
    /// Null if the process is unknown.
    std::function<std::shared_ptr<const table::Workload>(const table::Uint128& upid)> workload_of;
    /// Whether a user has asked for the service's values.
    std::function<bool(const table::Workload& workload)> is_recorded;
};

/// Turns socket events into redacted rows of the protocol and connection tables. Its connections stay within
/// `buffer_bytes_max`: the least recently used ones lose their parser state first. One thread.
class Tracker {
  public:
    /// `sink` and `specs` must outlive the tracker.
    Tracker(const CaptureConfig& config,
            table::RowSink& sink,
            TrackerCallbacks callbacks = {},
            std::span<const ProtocolSpec> specs = protocols());
    ~Tracker();
    Tracker(const Tracker&) = delete;
    Tracker& operator=(const Tracker&) = delete;

    void on_event(const SocketEvent& event);
    /// Fails the pending requests of a killed process, whose sockets are reported as closed only later.
    void on_process(const ProcessEvent& event);
    /// Writes the rows that have waited long enough for their client. Call it when all events until `now_ns` have been passed.
    void advance(int64_t now_ns);
    /// Writes `conn_stats` and `tcp_stats_events` for the time since the last call, and expires idle state.
    void flush(int64_t now_ns);
    /// The last `flush`, after which no connection counts as active.
    void finish(int64_t now_ns);
    [[nodiscard]] TrackerStats stats() const;

  private:
    class State;
    std::unique_ptr<State> state_;
};

}  // namespace belfry::capture
