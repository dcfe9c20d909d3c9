#pragma once

#include "base/counter.h"

namespace belfry::loki {

inline Gauge tails_open{"belfry_log_tails", "Active live tail clients."};
inline Counter lines_dropped{"belfry_log_tail_lines_dropped_total",
                             "Log lines reported to live tail clients as dropped."};

}  // namespace belfry::loki
