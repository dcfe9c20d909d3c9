#pragma once

#include "base/counter.h"

namespace belfry::ingest {

inline Counter spans_accepted{"belfry_ingest_spans_total", "Spans durably written."};
inline CounterFamily spans_refused{"belfry_ingest_spans_refused_total", "Spans rejected, by reason.", {"reason"}};
inline Counter spans_left_out{
    "belfry_ingest_spans_left_out_total",
    "Spans dropped by trace sampling because their service exceeded its rate limit (span.limits)."};
inline Counter spans_turned{"belfry_ingest_spans_turned_total",
                            "Spans that ended before they started, stored with zero duration."};
inline Counter spans_truncated{"belfry_ingest_spans_truncated_total",
                               "Spans truncated to fit span.attributes_max or span.bytes_max."};
inline CounterFamily span_secrets{
    "belfry_ingest_span_secrets_total", "Span strings in which secrets were redacted, by kind.", {"kind"}};
inline CounterFamily span_secret_places{
    "belfry_ingest_span_secret_places_total",
    "Redactions by service and attribute. An empty attribute means a name or message.",
    {"service", "attribute"}};

}  // namespace belfry::ingest
