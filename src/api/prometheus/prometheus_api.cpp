#include "api/prometheus/prometheus_api.h"

#include "api/prometheus/api_style.h"

namespace belfry::api {

void PrometheusApi::add_routes(http::Router& router) {
    using http::Access;
    const http::RouteTable<const PrometheusApi*> rows = {
        {"GET POST", "/api/v1/query", Access::read, &PrometheusApi::query},
        {"GET POST", "/api/v1/query_range", Access::read, &PrometheusApi::query_range},
        {"GET POST", "/api/v1/query_exemplars", Access::read, &PrometheusApi::query_exemplars},
        {"GET POST", "/api/v1/format_query", Access::read, &PrometheusApi::format_query},
        {"GET POST", "/api/v1/parse_query", Access::read, &PrometheusApi::parse_query},
        {"GET POST", "/api/v1/labels", Access::read, &PrometheusApi::labels},
        {"GET", "/api/v1/label/:name/values", Access::read, &PrometheusApi::label_values},
        {"GET POST", "/api/v1/series", Access::read, &PrometheusApi::series},
        {"GET", "/api/v1/metadata", Access::read, &PrometheusApi::metadata},
        {"GET", "/api/v1/alertmanagers", Access::read, &PrometheusApi::alertmanagers},
        {"GET", "/api/v1/status/buildinfo", Access::read, &PrometheusApi::build_info},
        {"GET", "/api/v1/status/runtimeinfo", Access::read, &PrometheusApi::runtime_info},
        {"GET", "/api/v1/status/flags", Access::read, &PrometheusApi::flags},
        {"GET", "/api/v1/status/tsdb", Access::read, &PrometheusApi::tsdb_status},
        {"GET", "/api/v1/status/walreplay", Access::read, &PrometheusApi::replay_status},
        {"POST",
         "/api/v1/admin/tsdb/compact",
         "server.manage",
         &PrometheusApi::compact,
         {.placement = http::Placement::this_node}},
    };
    http::add_routes(router, this, rows, PROMETHEUS_STYLE);
    const http::RouteTable<const PrometheusApi*> own_rows = {
        {"GET", "/api/v1/belfry/metrics", Access::read, &PrometheusApi::explore_metrics},
        {"GET", "/api/v1/belfry/labels", Access::read, &PrometheusApi::explore_labels},
        {"GET", "/api/v1/belfry/functions", Access::read, &PrometheusApi::explore_functions},
        // those without the prefix are the front door's (http/health)
        {"GET", "/prometheus/-/healthy", Access::open, &PrometheusApi::healthy},
        {"GET", "/prometheus/-/ready", Access::open, &PrometheusApi::ready},
    };
    http::add_routes(router, this, own_rows, {.refuse = query_error});
}

query::BudgetLimits PrometheusApi::limits_for(std::optional<int64_t> timeout_ms) const {
    query::BudgetLimits limits = options_.limits;
    if (timeout_ms && *timeout_ms > 0 && (limits.wall_ms_max == 0 || *timeout_ms < limits.wall_ms_max)) {
        limits.wall_ms_max = *timeout_ms;
    }
    return limits;
}

}  // namespace belfry::api
