#pragma once

#include "query/log_source.h"
#include "query/logql/pipeline.h"

#include <string>
#include <string_view>

namespace belfry::logql {

/// A parsed label other than `except`, such as a trace ID, that differs in all of the scan's first lines; "" if there is none.
/// Lines that differ in it belong to different series, whatever their other labels are.
[[nodiscard]] Result<std::string> find_distinct_label(const query::LogSource& source,
                                                      const query::LogScan& scan,
                                                      const Pipeline& pipeline,
                                                      std::string_view except,
                                                      query::Context& context);

}  // namespace belfry::logql
