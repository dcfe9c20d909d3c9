#pragma once

#include "base/counter.h"

namespace belfry::ingest::statsd {

inline CounterFamily ignored_sections{
    "belfry_statsd_ignored_sections_total", "Parts of StatsD lines that were ignored.", {"section"}};
inline Gauge keys_now("belfry_statsd_keys", "Active combinations of name and tags.");
inline Counter flushes_total("belfry_statsd_flushes_total", "Flushes of aggregated values.");

}  // namespace belfry::ingest::statsd
