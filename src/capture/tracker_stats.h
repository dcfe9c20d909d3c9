#pragma once

#include "base/counter.h"

#include <cstdint>

namespace belfry::capture {

inline CounterFamily capture_redactions{
    "belfry_capture_redactions_total", "Captured strings in which secrets were redacted, by kind.", {"kind"}};

struct TrackerStats {
    uint64_t connections = 0;   // currently tracked; each peer of a datagram socket is one
    uint64_t memory_bytes = 0;  // at most capture.buffer_bytes_max

    // Totals
    uint64_t exchanges = 0;
    uint64_t discarded_exchanges = 0;    // the counterpart was not captured, or a parser reached a limit
    uint64_t evictions = 0;              // connections that lost their parser state to the memory budget
    uint64_t untracked_connections = 0;  // open connections that were counted as closed for the same reason
    uint64_t gaps = 0;                   // jumps in a stream offset, which mean lost events
    uint64_t parser_resets = 0;          // the bytes stopped fitting the inferred protocol
    uint64_t ignored_sockets = 0;
    uint64_t dropped_conn_stats = 0;  // updates for which `conn_stats` had no memory
};

}  // namespace belfry::capture
