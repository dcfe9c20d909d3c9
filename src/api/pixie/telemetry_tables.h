#pragma once

#include "api/pixie/store_table.h"
#include "catalog/alarm_store.h"
#include "query/log_source.h"
#include "query/metric_source.h"
#include "query/trace_source.h"

// Belfry's stored telemetry as PxL tables. A scan reads the tenant of its query's context.

namespace belfry::pixie {

// Each source outlives its table.
[[nodiscard]] std::shared_ptr<const pxl::TableSource> metrics_table(const query::MetricSource& source,
                                                                    CatchUp catch_up);
[[nodiscard]] std::shared_ptr<const pxl::TableSource> logs_table(const query::LogSource& source, CatchUp catch_up);
[[nodiscard]] std::shared_ptr<const pxl::TableSource> spans_table(const query::TraceSource& source, CatchUp catch_up);
[[nodiscard]] std::shared_ptr<const pxl::TableSource> alarms_table(const catalog::AlarmStore& store, CatchUp catch_up);

}  // namespace belfry::pixie
