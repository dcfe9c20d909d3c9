#pragma once

#include "base/counter.h"

namespace belfry::api {

inline CounterFamily bulk_samples_total("belfry_api_bulk_samples_total",
                                        "Samples sent in bulk, by API: remote_read, federate, export.",
                                        {"way"});
inline CounterFamily bulk_histograms_omitted_total(
    "belfry_api_bulk_histograms_omitted_total",
    "Native histograms omitted because the text formats cannot represent them, by API.",
    {"way"});
inline CounterFamily bulk_refused_total("belfry_api_bulk_refused_total",
                                        "Bulk requests rejected, by API and reason.",
                                        {"way", "reason"});

}  // namespace belfry::api
