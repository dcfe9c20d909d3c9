#pragma once

#include "capture/tracker.h"
#include "capture/tracker_connection.h"
#include "table/schemas.h"

#include <unordered_map>

namespace belfry::capture {

/// Writes `tcp_stats_events`, and keeps and writes the counters of `conn_stats`.
class TrafficWriter {
  public:
    /// The references outlive the writer.
    TrafficWriter(table::RowSink& sink,
                  const TrackerCallbacks& callbacks,
                  TrackerStats& stats,
                  size_t memory_bytes_max);

    /// Takes the connection's traffic, and counts the connection as open the first time.
    void report(Connection& connection, int64_t now_ns);
    void report_closed(Connection& connection, int64_t now_ns);
    /// The TLS traffic of this process is traced, so its connections without plaintext have had no request.
    void note_plaintext(const table::Uint128& upid, int64_t now_ns);
    /// Writes the counters that have changed, and expires those of peers without connections.
    void flush(int64_t now_ns);
    /// Writes that no connection is active any more, as far as these counters go.
    void finish(int64_t now_ns);
    [[nodiscard]] size_t memory_bytes() const;

  private:
    struct Peer {
        bool changed = false;
        int64_t since_ns = 0;
        int64_t written_ns = 0;
        int64_t opened = 0;
        int64_t closed = 0;
        int64_t active = 0;  // unlike the counters, it follows a connection to another protocol or process
        uint64_t sent_bytes = 0;
        uint64_t received_bytes = 0;
    };
    struct KeyHash {
        size_t operator()(const PeerKey& key) const;
    };
    /// With the node's and the bucket's pointers and the allocator's header.
    static constexpr size_t PEER_BYTES = sizeof(PeerKey) + sizeof(Peer) + 48;

    void report_unseen(const Connection& connection, const Traffic& traffic);
    void deactivate(const Connection& connection);
    void write_tcp_row(const Connection& connection, const Traffic& traffic, int64_t now_ns);
    void write_peer_row(const PeerKey& key, const Peer& peer, int64_t now_ns);

    table::RowSink& sink_;
    const TrackerCallbacks& callbacks_;
    TrackerStats& stats_;
    const size_t peers_max_;
    std::unordered_map<PeerKey, Peer, KeyHash> peers_;
    std::unordered_map<table::Uint128, int64_t, table::Uint128Hash> plaintext_ns_;  // the latest, by process
};

}  // namespace belfry::capture
