#pragma once

#include "query/traceql/series.h"

namespace belfry::traceql {

/// `run` through the result cache. `text` is what `parsed` was parsed from.
[[nodiscard]] Result<SeriesAnswer> run_cached(const query::TraceSource& source,
                                              const SeriesQuery& parsed,
                                              std::string_view text,
                                              const SeriesRequest& request,
                                              query::Workspace& space);

}  // namespace belfry::traceql
