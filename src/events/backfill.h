#pragma once

#include "events/service_history.h"
#include "model/sample.h"
#include "query/trace_source.h"

#include <map>
#include <vector>

namespace belfry::events {

/// Finds the deployments in the spans of one tenant that were stored before events were detected.
class DeploymentBackfill {
  public:
    /// Reads only the resources and start times of spans. Call it with consecutive ranges, oldest first.
    [[nodiscard]] Result<std::vector<Event>> scan(const query::TraceSource& source,
                                                  query::Context& context,
                                                  model::TimeRange range);

  private:
    std::map<model::EntityRef, ServiceHistory> services_;
};

}  // namespace belfry::events
