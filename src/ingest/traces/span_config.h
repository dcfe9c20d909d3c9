#pragma once

#include "base/live_retention.h"

#include <cstdint>

namespace belfry::ingest {

struct SpanConfig {
    uint32_t attributes_max = 1'024;         // of a span, its events and links together; SDKs stop at 128 by default
    uint64_t span_bytes_max = 4ULL << 20;    // text of one span: prompts and bodies take megabytes, whole files do not
    int64_t retention_ms = 15 * 86'400'000;  // spans that began before are refused
    int64_t future_ms_max = 10 * 60'000;     // spans that end further ahead of the clock are refused
    std::shared_ptr<const LiveRetention> live_retention = {};  // overrides `retention_ms`; may be null
};

}  // namespace belfry::ingest
