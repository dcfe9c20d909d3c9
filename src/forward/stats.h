#pragma once

#include "base/counter.h"
#include "forward/destination_config.h"

namespace belfry::forward {

inline CounterFamily samples_sent("belfry_forward_samples_total",
                                  "Samples accepted by a destination.",
                                  {"destination"});
inline CounterFamily bytes_sent("belfry_forward_bytes_total",
                                "Compressed bytes accepted by a destination.",
                                {"destination"});
inline CounterFamily samples_dropped(
    "belfry_forward_samples_dropped_total",
    "Samples not forwarded, by reason: refused, too_large, overflow, unknown_series, histograms_off.",
    {"destination", "reason"});
inline CounterFamily spans_sent("belfry_forward_spans_total", "Spans accepted by a destination.", {"destination"});
inline CounterFamily spans_dropped("belfry_forward_spans_dropped_total",
                                   "Spans not forwarded, by reason: refused, too_large, overflow, damaged.",
                                   {"destination", "reason"});
inline CounterFamily lines_sent("belfry_forward_lines_total", "Log lines accepted by a destination.", {"destination"});
inline CounterFamily lines_dropped("belfry_forward_lines_dropped_total",
                                   "Log lines not forwarded, by reason: refused, too_large, overflow, damaged.",
                                   {"destination", "reason"});
inline CounterFamily blobs_sent("belfry_forward_blobs_total",
                                "Request and response bodies accepted by a destination.",
                                {"destination"});
inline CounterFamily blobs_dropped(
    "belfry_forward_blobs_dropped_total",
    "Request and response bodies not forwarded, by reason: refused, too_large, overflow, damaged.",
    {"destination", "reason"});
inline CounterFamily requests_retried("belfry_forward_retries_total", "Requests that were retried.", {"destination"});
inline CounterFamily records_given_up(
    "belfry_forward_records_given_up_total",
    "WAL records dropped before they could be forwarded (forward.keep_bytes, forward.keep).",
    {"destination"});

struct ItemCounters {
    CounterFamily& sent;
    CounterFamily& dropped;
    const char* items;  // for messages
};
[[nodiscard]] inline ItemCounters counters_of(Protocol protocol) {
    if (protocol == Protocol::remote_write) return {samples_sent, samples_dropped, "samples"};
    if (protocol == Protocol::loki || protocol == Protocol::log_lines) return {lines_sent, lines_dropped, "lines"};
    if (protocol == Protocol::blobs) return {blobs_sent, blobs_dropped, "blobs"};
    return {spans_sent, spans_dropped, "spans"};
}

}  // namespace belfry::forward
