#pragma once

#include "base/counter.h"

namespace belfry::capture {

inline Counter capture_events("belfry_capture_events_total", "Events received from the kernel.");
inline Counter capture_dropped_events("belfry_capture_dropped_events_total",
                                      "Events lost in the kernel, usually because the ring buffer was full.");
inline Counter capture_truncated_calls(
    "belfry_capture_truncated_calls_total",
    "System calls of which only a prefix was copied, because the ring buffer was over a quarter full.");
inline Counter capture_exchanges("belfry_capture_exchanges_total", "Captured requests.");
inline Counter capture_discarded_exchanges(
    "belfry_capture_discarded_exchanges_total",
    "Requests and responses that were discarded, because their counterpart was not captured or a limit was reached. "
    "A gap that hides an unknown number of messages counts as one.");
inline Counter capture_evicted_connections(
    "belfry_capture_evicted_connections_total",
    "Connections whose parser state was evicted to stay within capture.buffer_bytes_max.");
inline Counter capture_untracked_connections(
    "belfry_capture_untracked_connections_total",
    "Open connections that conn_stats counts as closed, because they exceed capture.buffer_bytes_max.");
inline Counter capture_ignored_sockets(
    "belfry_capture_ignored_sockets_total",
    "Sockets whose payload is no longer copied, because it is encrypted or of no supported protocol.");
inline Counter capture_uncounted_requests(
    "belfry_capture_uncounted_requests_total",
    "Captured requests that are missing from the service metrics, because a limit was reached.");
inline Counter capture_unknown_status_requests("belfry_capture_unknown_status_requests_total",
                                               "Captured requests whose outcome is unknown. Error rates exclude them.");
inline Counter capture_profile_samples("belfry_capture_profile_samples_total", "CPU profile samples.");
inline Counter capture_lost_profile_samples(
    "belfry_capture_lost_profile_samples_total",
    "CPU profile samples lost in the kernel, because the ring buffer was full or the stack was unreadable.");
inline Gauge capture_symbol_cache_bytes("belfry_capture_symbol_cache_bytes",
                                        "Memory used for symbolizing CPU profiles.");
inline Gauge capture_connections("belfry_capture_connections", "Tracked connections.");
inline Gauge capture_buffer_bytes("belfry_capture_buffer_bytes", "Memory used for tracking and parsing connections.");
inline Gauge capture_table_bytes("belfry_capture_table_bytes", "Memory used by captured tables.");

}  // namespace belfry::capture
