#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::kafka {

/// Offsets [from, to) that retention or a deletion removed before a bridge read them.
struct ExpiredRecords {
    std::string_view bridge;  // "ingest" or "send"
    std::string_view topic;
    uint64_t partition = 0;
    uint64_t from = 0;
    uint64_t to = 0;
};
/// Counts and logs them, unless the range is empty.
void report_expired(const ExpiredRecords& expired);

}  // namespace belfry::kafka
