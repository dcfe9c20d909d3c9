#pragma once

#include "http/message.h"

#include <cstdint>
#include <span>
#include <vector>

namespace belfry::ingest {

/// One of the Kafka records that make up the body of an internal request. Its timestamp is the default for its content.
struct RecordTime {
    size_t end = 0;       // in the body
    int64_t time_ms = 0;  // not positive: it has none
};

/// They are kept among the path parameters, which no client can set.
void set_record_times(http::Request& request, std::span<const RecordTime> records);
/// Empty for a request from a client.
[[nodiscard]] std::vector<RecordTime> record_times(const http::Request& request);

}  // namespace belfry::ingest
