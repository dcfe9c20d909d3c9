#pragma once

#include "query/logql/series.h"

namespace belfry::logql {

/// `run` through the result cache. `text` is what `series` was parsed from.
[[nodiscard]] Result<SeriesAnswer> run_cached(const query::LogSource& source,
                                              const Series& series,
                                              std::string_view text,
                                              const SeriesRequest& request,
                                              query::Workspace& space);

}  // namespace belfry::logql
