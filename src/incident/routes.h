#pragma once

#include "http/router.h"
#include "incident/archive.h"
#include "incident/tracker.h"

#include <functional>
#include <string>

namespace belfry::incident {

/// The references outlive the routes.
struct IncidentApi {
    const Clock& clock;
    const insight::InsightConfig& config;
    const Tracker& tracker;
    const Archive& archive;
    const query::LogSource& logs;
    query::BudgetLimits limits;
    std::function<std::string()> public_url;
};

void add_incident_routes(http::Router& router, const IncidentApi& api);

}  // namespace belfry::incident
