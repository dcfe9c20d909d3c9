#pragma once

#include "base/clock.h"
#include "entity/index.h"
#include "insight/findings.h"
#include "query/context.h"
#include "query/promql/engine.h"
#include "query/workers.h"

namespace belfry::insight {

/// What a collector reads. Everything outlives the call.
struct CollectorInput {
    const Clock& clock;
    const entity::Sources& sources;
    const promql::Engine& promql;
    query::Workers& workers;
    const entity::Snapshot& entities;
    Windows windows;
};

// Collectors run concurrently, each with its own context and output. An error becomes an omission, and what the
// collector has added until then is kept. A collector reports absent or sampled data in `not_examined` itself.

[[nodiscard]] Status collect_traces(const CollectorInput& input, query::Context& context, Findings& out);
[[nodiscard]] Status collect_logs(const CollectorInput& input, query::Context& context, Findings& out);
[[nodiscard]] Status collect_service_metrics(const CollectorInput& input, query::Context& context, Findings& out);
[[nodiscard]] Status collect_resources(const CollectorInput& input, query::Context& context, Findings& out);
/// `context` has the internal tenant, in which the events of `tenant` are stored.
[[nodiscard]] Status collect_events(const CollectorInput& input,
                                    const std::string& tenant,
                                    query::Context& context,
                                    Findings& out);

}  // namespace belfry::insight
