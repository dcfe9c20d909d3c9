#pragma once

#include "model/span.h"

#include <cstdint>
#include <vector>

namespace belfry::jaeger {

/// How far each span of a trace is moved so that all seem to be measured by one clock; empty when none is. A span of another
/// program that begins before its caller is moved into the caller's middle, with what was measured below it. A late span is not
/// moved: its caller may have timed out, with or without an error status.
[[nodiscard]] std::vector<int64_t> clock_moves_ns(const model::SpanBatch& trace);

}  // namespace belfry::jaeger
