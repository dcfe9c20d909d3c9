#pragma once

#include "base/counter.h"

namespace belfry::ingest::scrape {

inline CounterFamily scrapes{"belfry_scrape_scrapes_total", "Scrapes by result.", {"outcome"}};
inline Counter scrapes_late{"belfry_scrape_late_total",
                            "Scrapes of a target that were skipped because the previous one was still running."};
inline Counter scrapes_waited{"belfry_scrape_waited_total",
                              "Scrapes that waited for a thread because scrape.threads_max was reached."};
inline Counter samples_duplicate{"belfry_scrape_duplicate_samples_total",
                                 "Duplicate samples of a series in one response; the first is kept."};
inline Counter markers_written{"belfry_scrape_stale_markers_total", "Series marked stale."};
inline CounterFamily reloads{"belfry_scrape_reloads_total", "Scrape configuration reloads.", {"outcome"}};
inline CounterFamily discoveries{"belfry_scrape_discovery_total", "Service discovery refreshes.", {"kind", "outcome"}};
inline Gauge targets_now{"belfry_scrape_targets", "Active scrape targets."};
inline Gauge threads_now{"belfry_scrape_threads", "Scrape threads."};
inline Gauge body_bytes_now{"belfry_scrape_in_flight_bytes", "Bytes of scrape responses in memory."};
inline Timing scrape_seconds{"belfry_scrape_duration_seconds",
                             "Scrape duration, from the request until the samples are in the WAL."};

}  // namespace belfry::ingest::scrape
