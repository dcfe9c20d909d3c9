#pragma once

#include "query/log_source.h"
#include "query/trace_source.h"

#include <functional>
#include <string>
#include <vector>

namespace belfry::api {

/// Fills the empty `page` with up to a few megabytes of JSON lines, possibly none. Returns whether more pages follow.
using ExportPages = std::function<Result<bool>(query::Context& context, std::string& page)>;

/// A line ends soon after this size. The OpenTelemetry Collector reads lines of up to 1 MiB by default.
inline constexpr size_t EXPORT_LINE_BYTES = 512 << 10;

/// Half-open and not negative.
struct ExportRange {
    int64_t from_ns = 0;
    int64_t to_ns = 0;

    [[nodiscard]] bool empty() const { return from_ns >= to_ns; }
    [[nodiscard]] ExportRange first(int64_t length_ns) const {
        return {from_ns, from_ns + std::min(length_ns, to_ns - from_ns)};
    }
};

/// Each line is a Loki push request. Without selectors, all streams are exported. `source` outlives the result.
[[nodiscard]] ExportPages log_pages(const query::LogSource& source,
                                    std::vector<model::Matchers> selectors,
                                    ExportRange range);
/// Each line is an OTLP/JSON request with spans that start in the range. `source` outlives the result.
[[nodiscard]] ExportPages span_pages(const query::TraceSource& source, ExportRange range);

}  // namespace belfry::api
