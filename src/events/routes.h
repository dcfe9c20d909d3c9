#pragma once

#include "base/live_retention.h"
#include "events/tracker.h"
#include "http/router.h"

#include <functional>
#include <string>

namespace belfry::events {

/// The references outlive the routes.
struct EventApi {
    const EventParts& parts;
    std::function<Result<Tracker*>()> tracker;  // fails until the catalog is current
    query::BudgetLimits limits;
    int64_t retention_ms = 0;
    std::function<std::string(std::string_view)> redact;
    std::shared_ptr<const LiveRetention> live_retention = {};  // overrides `retention_ms`; may be null
};
/// `events` and `errors`, on the leader.
void add_event_routes(http::Router& router, const EventApi& api);

}  // namespace belfry::events
