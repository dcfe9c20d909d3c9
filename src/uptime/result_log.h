#pragma once

#include "http/router.h"
#include "model/labels.h"
#include "model/sample.h"
#include "query/log_source.h"
#include "uptime/state_tracker.h"

#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace belfry::uptime {

/// A result as a line in the log store. Each monitor has one stream for successes and one for failures.
struct ResultLine {
    std::vector<model::Label> stream;  // valid as long as the result
    std::string text;
    std::vector<std::pair<std::string_view, std::string>> fields;
};
[[nodiscard]] ResultLine line_of(const MonitorResult& result);

/// Reads a monitor's stored results, oldest first. Their `monitor` is null.
[[nodiscard]] Status read_results(const query::LogSource& logs,
                                  query::Context& context,
                                  const std::string& monitor_id,
                                  model::TimeRange range,
                                  const std::function<void(MonitorResult)>& visit);

/// The references outlive the route.
struct ResultApi {
    StateTracker& states;
    const query::LogSource& logs;
    const Clock& clock;
    query::BudgetLimits limits;
};
void add_result_route(http::Router& router, const ResultApi& api);

}  // namespace belfry::uptime
