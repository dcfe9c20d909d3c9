#pragma once

#include "base/counter.h"

namespace belfry::trend {

inline Counter trend_spans("belfry_trend_spans_total", "Spans processed into span metrics.");
inline Counter trend_repeated_spans("belfry_trend_repeated_spans_total", "Retried spans that were not counted again.");
inline Counter trend_late_spans("belfry_trend_late_spans_total",
                                "Spans that arrived more than five minutes after they ended.");
inline Counter trend_late_overflow(
    "belfry_trend_late_overflow_total",
    "Late spans and calls counted at their arrival time because too many were waiting to be written.");
inline Counter trend_overflow_spans("belfry_trend_overflow_spans_total", "Spans counted under metric_overflow.");
inline Counter trend_overflow_calls("belfry_trend_overflow_calls_total",
                                    "Calls between services counted under metric_overflow.");
inline Counter trend_overflow_resources(
    "belfry_trend_overflow_resources_total",
    "Span resources without their own belfry_service_info series, because of its cardinality limit.");
inline Counter trend_unpaired_clients(
    "belfry_trend_unpaired_spans_total",
    "Client or server spans with no matching span and no attribute that identifies the peer.",
    {{"side", "client"}});
inline Counter trend_unpaired_servers("belfry_trend_unpaired_spans_total", "", {{"side", "server"}});
inline Counter trend_settled_early(
    "belfry_trend_settled_early_total",
    "Spans evicted from the pairing window before their wait for a matching span expired.");
inline Counter trend_writes_failed(
    "belfry_trend_writes_failed_total",
    "Failed span metrics writes to the write-ahead log; the next write includes their counts.");
inline Counter trend_samples_refused("belfry_trend_samples_refused_total",
                                     "Span metrics samples rejected, usually because of metric.max_series.");
inline Counter trend_save_errors("belfry_trend_save_errors_total",
                                 "Span metrics checkpoints that could not be written or read.");
inline Gauge trend_rows("belfry_trend_rows", "Sets of labels that trends count now.");

}  // namespace belfry::trend
