#pragma once

#include "http/router.h"
#include "uptime/monitor_book.h"
#include "uptime/result_log.h"

#include <string>
#include <vector>

namespace belfry::uptime {

/// The references outlive the routes.
struct BacktestApi {
    const MonitorBook& monitors;
    const query::LogSource& logs;
    Clock& clock;
    query::BudgetLimits limits;
    std::vector<std::string> allow_networks;  // for tenant-bound callers
    std::vector<std::string> deny_networks;
};

/// `monitors/backtest` and `monitors/test`, which try a monitor before it is saved. Served by the leader.
void add_backtest_routes(http::Router& router, const BacktestApi& api);

}  // namespace belfry::uptime
