#pragma once

#include "ingest/metric/wire_batch.h"

#include <cstdint>
#include <string>

namespace belfry::ingest {

/// The nanoseconds in one unit of a format's timestamps.
enum class TimestampUnit : int64_t {
    unknown = 0,  // dates, or a unit that is detected
    nanoseconds = 1,
    microseconds = 1'000,
    milliseconds = 1'000'000,
    seconds = 1'000'000'000,
};

/// For error messages: "2026-11-22T12:00:00.000Z".
[[nodiscard]] std::string show_sample_time(int64_t time_ms);

/// "timestamps appear to be in seconds, but milliseconds are expected" if a sample's timestamp is recent only in another
/// unit; otherwise empty.
[[nodiscard]] std::string describe_wrong_unit(const WireBatch& batch, TimestampUnit expected);

}  // namespace belfry::ingest
