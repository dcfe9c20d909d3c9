#pragma once

#include "model/health_check.h"
#include "notify/catalog_view.h"
#include "notify/inhibit.h"
#include "notify/lasting_memory.h"
#include "notify/moment.h"

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace belfry::notify {

struct Finding {
    model::HealthCheck check = model::HealthCheck::routing;
    bool is_error = true;
    std::string tenant;
    std::string subject;
    std::string sentence;
};

/// The health checks `routing`, `receivers` and `notified`: whatever keeps an alarm from reaching a person. One thread at a time.
class DeliveryChecks {
  public:
    DeliveryChecks(const catalog::Catalog& catalog, CatalogView& view, LastingMemory& memory, Inhibition::Alarms alarms)
        : catalog_(catalog), view_(view), memory_(memory), alarms_(std::move(alarms)) {}

    /// The more definitions and alarms there are, the less often they are scanned, down to once a minute.
    [[nodiscard]] std::vector<Finding> run(const Moment& now);

  private:
    void check_routes(const std::string& tenant);
    /// Returns the tenants that have a definition with an action.
    std::set<std::string> check_actions(const catalog::Documents& definitions);
    void check_alarms(const std::vector<std::shared_ptr<const model::Alarm>>& alarms,
                      const std::set<std::string>& with_actions,
                      int64_t now_ms);

    const catalog::Catalog& catalog_;  // these three outlive this
    CatalogView& view_;
    LastingMemory& memory_;
    const Inhibition::Alarms alarms_;
    std::vector<Finding> scanned_;
    int64_t next_scan_ms_ = INT64_MIN;
};

}  // namespace belfry::notify
