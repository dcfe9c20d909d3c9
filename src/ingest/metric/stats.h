#pragma once

#include "base/counter.h"

namespace belfry::ingest {

inline Counter samples_accepted{"belfry_ingest_samples_total", "Samples durably written."};
inline CounterFamily samples_refused{"belfry_ingest_samples_refused_total", "Samples rejected, by reason.", {"reason"}};
inline Counter histograms_accepted{"belfry_ingest_histograms_total",
                                   "Native histograms durably written; also counted as samples."};
inline Counter exemplars_accepted{"belfry_ingest_exemplars_total", "Exemplars durably written."};
inline Counter exemplars_refused{"belfry_ingest_exemplars_refused_total",
                                 "Exemplars rejected because of their labels, timestamp or series."};
inline Counter series_logged{"belfry_ingest_series_logged_total",
                             "Series records written to the WAL: once for a new series, then once per day."};
inline Counter series_created{"belfry_ingest_series_created_total", "New series (not seen today or yesterday)."};
inline Counter predicted_lookups{
    "belfry_ingest_series_lookups_total", "Series lookups, by method.", {{"by", "prediction"}}};
inline Counter hashed_lookups{"belfry_ingest_series_lookups_total", "Series lookups, by method.", {{"by", "hash"}}};
inline Counter decoded_lookups{"belfry_ingest_series_lookups_total", "Series lookups, by method.", {{"by", "labels"}}};
inline Gauge series_now{"belfry_ingest_series", "Active series (written today or yesterday)."};
inline Gauge dictionary_bytes{"belfry_ingest_dictionary_bytes", "Memory used by the series dictionary."};

}  // namespace belfry::ingest
