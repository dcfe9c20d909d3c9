#pragma once

#include "fleet/routes.h"
#include "support/loop_change_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <optional>

namespace belfry::tests {

/// A leader's registry and monitors, with their routes. Calls go straight to the handlers, as `identity`.
struct FleetFixture {
    TempDir dir;
    ManualClock clock{1'700'000'000'000};
    std::unique_ptr<catalog::Catalog> definitions = catalog::Catalog::open(dir.file("c.sqlite"), {}, clock).value();
    LoopChangeLog log{*definitions};
    catalog::Changes changes{log, *definitions, clock};
    std::optional<fleet::Registry> registry;
    std::optional<fleet::MonitorBook> monitors;
    std::vector<fleet::CheckResult> server_results;
    http::Identity identity{.role = http::Role::admin, .user = "root"};

    FleetFixture() { take_over(); }

    /// As a new leader.
    void take_over() {
        registry.emplace(fleet::Registry::Parts{clock, *definitions, changes, {.agents_max = 3}});
        monitors.emplace(
            fleet::MonitorBook::Parts{clock, *definitions, changes, *registry, [this] { return server_results; }});
    }

    http::Response call(const std::string& method,
                        const std::string& path,
                        const std::string& body = "",
                        const http::Params& query = {}) {
        http::Router router;
        fleet::add_agent_routes(router, *registry, *monitors);
        fleet::add_monitor_routes(router, *monitors, clock);
        const http::RouteMatch match = router.find(method, path);
        REQUIRE(match.route != nullptr);
        return match.route->handler({.method = method,
                                     .query = query,
                                     .body = body,
                                     .remote_address = "192.0.2.1",
                                     .identity = identity,
                                     .path_params = match.path_params});
    }

    [[nodiscard]] static fleet::Heartbeat heartbeat_of(const std::string& name, const std::string& machine = "m") {
        return {.agent = {.id = fleet::agent_id_of(machine, name),
                          .name = name,
                          .version = "0.1.0",
                          .runs_scripts = true,
                          .runs_monitors = true}};
    }
    http::Response beat(const fleet::Heartbeat& heartbeat) {
        return call("POST", std::string(fleet::HEARTBEAT_PATH), heartbeat.to_json());
    }

    /// The values of a metric in the default tenant, ordered by their labels.
    [[nodiscard]] std::vector<double> gauges(std::string_view metric) const {
        fleet::Gauges all;
        registry->add_gauges(all);
        monitors->add_gauges(all);
        std::vector<double> out;
        for (const auto& [labels, value] : all.by_tenant["default"])
            if (labels.find(metric) != std::string::npos) out.push_back(value);
        return out;
    }
};

}  // namespace belfry::tests
