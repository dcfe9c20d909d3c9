#pragma once

#include "base/counter.h"

namespace belfry::fleet {

inline Gauge fleet_channels("belfry_fleet_channels", "Agents whose script channel is connected to this node.");
inline Counter fleet_received_bytes_total("belfry_fleet_received_bytes_total",
                                          "Bytes of script results received from agents.");
inline Counter fleet_missing_responses_total("belfry_fleet_missing_responses_total",
                                             "Agents and cluster nodes that were missing from a script's result.");

}  // namespace belfry::fleet
