#pragma once

#include "base/counter.h"

namespace belfry::consumer {

inline Counter records_decoded("belfry_consumer_records_decoded_total",
                               "Records that a consumer read back from the WAL and had to decode.");
inline Counter undecodable_records("belfry_consumer_undecodable_records_total",
                                   "Records skipped because they could not be decoded.");
inline Counter stage_errors("belfry_consumer_stage_errors_total",
                            "Batches that a stage failed to apply. Each is retried.");

}  // namespace belfry::consumer
