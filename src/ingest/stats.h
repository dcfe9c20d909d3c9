#pragma once

#include "base/counter.h"

namespace belfry::ingest {

inline CounterFamily received_records{
    "belfry_ingest_records_total", "Samples, spans, log lines and events accepted.", {"receiver"}};
inline CounterFamily received_bytes{
    "belfry_ingest_bytes_total", "Bytes of requests and datagrams as received, compressed or not.", {"receiver"}};
inline CounterFamily received_requests{
    "belfry_ingest_requests_total", "Requests and datagrams by result.", {"receiver", "outcome"}};
inline CounterFamily refused_records{"belfry_ingest_refused_total",
                                     "Records rejected. A request that cannot be parsed counts as one.",
                                     {"receiver", "reason"}};

}  // namespace belfry::ingest
