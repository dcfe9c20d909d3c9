#pragma once

#include "base/counter.h"

namespace belfry::ingest::otlp {

inline Gauge delta_streams_now("belfry_otlp_delta_streams", "Active delta temporality streams.");
inline Counter delta_streams_forgotten("belfry_otlp_delta_streams_forgotten_total",
                                       "Delta streams that expired after receiving no points (otlp.delta_idle).");

}  // namespace belfry::ingest::otlp
