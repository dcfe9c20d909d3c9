#pragma once

#include "alarm/rules/ask.h"
#include "app/component.h"
#include "shard/leader_tasks.h"

namespace belfry::app {

/// Runs the queries of rules and alarms on other nodes. Null unless the leader delegates.
[[nodiscard]] alarm::Delegate rule_delegate(const Shared& shared);
/// The other node's part.
[[nodiscard]] Result<std::string> serve_rule_query(const alarm::Asked& stores,
                                                   query::BudgetLimits limits,
                                                   const Clock& clock,
                                                   std::string_view request,
                                                   const shard::LeaderTasks::Canceled& canceled);

}  // namespace belfry::app
