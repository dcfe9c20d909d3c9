#pragma once

#include "api/pixie/stream_slot.h"
#include "base/clock.h"
#include "catalog/changes.h"
#include "fleet/task.h"
#include "http/fetch.h"
#include "http/router.h"
#include "query/budget.h"
#include "query/pxl/environment.h"
#include "table/service_selector.h"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pixie {

using Tables = std::vector<std::shared_ptr<const pxl::TableSource>>;

/// How scripts reach the agents and the other cluster nodes; see `fleet::FanOut`. Without functions, they run on one node.
struct FleetAccess {
    std::function<bool(const http::Identity&)> reaches_other_nodes;
    std::function<std::unique_ptr<fleet::ResponseStream>(const fleet::Task&, query::Budget&)> start;
    std::function<Result<std::vector<pxl::AgentStatus>>(const http::Identity&)> agents;
    int64_t timeout_ms = 0;
};

/// What the PxL routes work with. The references outlive the HTTP server. Any thread.
struct PxlParts {
    const Clock& clock;
    query::BudgetLimits limits;
    const catalog::Catalog& catalog;
    catalog::Changes& changes;
    std::function<Tables()> captured_tables;
    std::function<std::shared_ptr<const table::Metadata>()> metadata;
    pxl::Tracer* tracer = nullptr;  // null while capture is off
    Tables telemetry_tables;        // these read the tenant of the query's context
    /// For `px.export`: serves a request to this server's OTLP routes, and sends one to another server.
    http::Handler ingest;
    std::function<Result<http::FetchResponse>(const http::Url&, const http::FetchRequest&, const http::Identity&)>
        fetch;
    int64_t started_ns = 0;
    std::string version;
    FleetAccess fleet;
    /// Sets how long this node records a service's values, if a duration is given. Returns the remaining time, or nothing
    /// if the node is not in metadata mode.
    std::function<Result<std::optional<int64_t>>(const table::ServiceSelector& service,
                                                 std::optional<int64_t> duration_ms)>
        record = {};
    std::shared_ptr<OpenStreams> open_streams = std::make_shared<OpenStreams>();
};

/// `/api/v1/pxl` and the routes below it.
void add_pxl_routes(http::Router& router, const PxlParts& parts);
/// The gRPC methods that Pixie's clients call.
void add_vizier_methods(http::Router& router, const PxlParts& parts);

}  // namespace belfry::pixie
