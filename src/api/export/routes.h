#pragma once

#include "http/router.h"
#include "query/log_source.h"
#include "query/trace_source.h"

namespace belfry::api {

/// All of it outlives the router.
struct ExportSources {
    const query::LogSource& logs;
    const query::TraceSource& traces;
    const Clock& clock;
    query::BudgetLimits limits;  // of each page
};

/// Adds /api/v1/export/logs and /api/v1/export/traces, which stream any amount of data as JSON lines.
void add_export_routes(http::Router& router, const ExportSources& sources);

}  // namespace belfry::api
