#pragma once

#include "alarm/rules/delegate.h"
#include "alarm/rules/split.h"
#include "query/log_source.h"
#include "query/promql/engine.h"
#include "query/trace_source.h"

namespace belfry::alarm {

/// What conditions ask; both outlive those who use them.
struct Asked {
    const promql::Engine& engine;
    const query::TraceSource* traces = nullptr;  // null: conditions on spans fail
    const query::LogSource* lines = nullptr;     // null: those on lines do
};

/// The values that decide an alarm: one a series at `times.end_ms` when that is the start, too, else one a step. Of spans
/// those that ended in the last `options.default_step_ms` count, up to SPANS_LATE_MS before the time itself: programs
/// send them a little after they have ended.
[[nodiscard]] Result<promql::QueryResult> ask(const Asked& asked,
                                              const Condition& condition,
                                              const promql::QueryRange& times,
                                              const promql::QueryOptions& options,
                                              query::Context& context);
inline constexpr int64_t SPANS_LATE_MS = 15'000;

/// The same of a query in LogQL that gives series or a number.
[[nodiscard]] Result<promql::QueryResult> ask_lines(const query::LogSource* lines,
                                                    const logql::Query& query,
                                                    const promql::QueryRange& times,
                                                    query::Context& context);

}  // namespace belfry::alarm
