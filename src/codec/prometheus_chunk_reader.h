#pragma once

#include "base/result.h"
#include "codec/prometheus_chunk.h"

#include <functional>
#include <string_view>

namespace belfry::codec {

/// `histogram` is null for floats and for all staleness markers. It is valid during the call.
using VisitChunkSample = std::function<Status(model::Sample sample, const model::Histogram* histogram)>;

/// Decodes a chunk whose `encoding` is a `PrometheusChunkType`. `corrupt` if it is malformed or has another encoding.
[[nodiscard]] Status read_prometheus_chunk(uint64_t encoding, std::string_view bytes, const VisitChunkSample& visit);

}  // namespace belfry::codec
