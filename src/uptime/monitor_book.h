#pragma once

#include "fleet/registry.h"
#include "uptime/monitor_metrics.h"
#include "uptime/state_tracker.h"

#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::resource {
struct Kind;
}

namespace belfry::uptime {

enum class PingKind : uint8_t { success, failure, start, log };

/// Stores uptime monitors, their pings and their outages in the catalog. Only the leader has one. Any thread.
class MonitorBook {
  public:
    /// The references outlive this.
    struct Parts {
        const Clock& clock;
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
        const fleet::Registry& registry;
        std::function<std::vector<CheckResult>()> server_results;
    };
    explicit MonitorBook(Parts parts)
        : parts_(std::move(parts)), states_({parts_.clock, parts_.catalog, parts_.registry, parts_.server_results}) {}

    [[nodiscard]] resource::Kind resource_kind();
    /// Creates the monitor if it has no ID. Returns the ID.
    [[nodiscard]] Result<std::string> save(Monitor monitor, std::string_view by);
    [[nodiscard]] Status remove(const std::string& tenant, const std::string& id, std::string_view by);
    /// A request to the URL of a heartbeat monitor. `detail` describes a failure.
    [[nodiscard]] Status ping(std::string_view token, PingKind kind, std::string_view detail = {});

    /// The monitors that a location runs. Without a tenant, those of all.
    [[nodiscard]] std::vector<Monitor> assigned_to(std::optional<std::string_view> tenant,
                                                   std::string_view location) const;
    /// Ordered by name.
    [[nodiscard]] std::vector<MonitorStatus> statuses(std::optional<std::string_view> tenant) const;
    void add_gauges(fleet::Gauges& out, const ResultCounts& counts = {}) const;
    /// Stores which monitors are down, so that the next leader holds their outages.
    [[nodiscard]] Status save_outages();
    [[nodiscard]] StateTracker& states() const { return states_; }

  private:
    [[nodiscard]] bool has_document(std::string_view kind, const Monitor& monitor) const;
    [[nodiscard]] Status remove_if_stored(std::string_view kind, const Monitor& monitor, std::string_view by);
    /// Resets the state of a monitor that is resumed or changes its type.
    [[nodiscard]] Status prepare_update(const Monitor& monitor, std::string_view by);

    const Parts parts_;
    mutable StateTracker states_;
    std::mutex write_mutex_;  // held from reading a document to writing it
};

}  // namespace belfry::uptime
