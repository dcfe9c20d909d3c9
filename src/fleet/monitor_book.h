#pragma once

#include "fleet/monitor.h"
#include "fleet/registry.h"

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::fleet {

/// What a job has last reported to its heartbeat monitor.
struct PingRecord {
    static constexpr std::string_view KIND = "monitor_ping";

    int64_t finished_ms = 0;  // 0: never
    bool has_failed = false;
    int64_t started_ms = 0;  // 0: the job is not running

    [[nodiscard]] static Result<PingRecord> from_document(const catalog::Document& document);
};

enum class PingKind : uint8_t { success, failure, start, log };

struct LocationStatus {
    std::string location;
    CheckResult result;  // without a result, only `error` is set
    bool has_result = false;
};

struct MonitorStatus {
    Monitor monitor;
    std::optional<bool> up;  // none: paused, or no location has a result
    std::string reason;
    std::vector<LocationStatus> locations;
    PingRecord ping;
};

/// Stores uptime monitors, and decides their states from the results of their locations. Only the leader has one. Any thread.
class MonitorBook {
  public:
    /// The references outlive this.
    struct Parts {
        const Clock& clock;
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
        const Registry& registry;
        std::function<std::vector<CheckResult>()> server_results;
    };
    explicit MonitorBook(Parts parts) : parts_(std::move(parts)), monitors_(parts_.catalog), pings_(parts_.catalog) {}

    /// Creates the monitor if it has no ID. Returns the ID.
    [[nodiscard]] Result<std::string> save(Monitor monitor, std::string_view by);
    [[nodiscard]] Status remove(const std::string& tenant, const std::string& id, std::string_view by);
    /// A request to the URL of a heartbeat monitor.
    [[nodiscard]] Status ping(std::string_view token, PingKind kind);

    /// The monitors that a location runs. Without a tenant, those of all.
    [[nodiscard]] std::vector<Monitor> assigned_to(std::optional<std::string_view> tenant,
                                                   std::string_view location) const;
    /// Ordered by name.
    [[nodiscard]] std::vector<MonitorStatus> statuses(std::optional<std::string_view> tenant) const;
    void add_gauges(Gauges& out) const;
    /// Stores which monitors are down, so that the next leader holds their outages.
    [[nodiscard]] Status save_outages();

  private:
    void judge_heartbeat(MonitorStatus& status) const;
    /// Only a successful check ends an outage, so an edit or a silent agent does not resolve the alarm.
    void hold_outage(MonitorStatus& status) const;
    [[nodiscard]] bool has_stored_outage(const Monitor& monitor) const;
    [[nodiscard]] Status forget_outage(const Monitor& monitor, std::string_view by);

    const Parts parts_;
    const ParsedDocuments<Monitor> monitors_;
    const ParsedDocuments<PingRecord> pings_;
    std::mutex write_mutex_;  // held from reading a document to writing it
    mutable std::mutex verdicts_mutex_;
    mutable std::map<std::string, bool> verdicts_;  // whether each monitor was up at its last verdict on this leader
};

}  // namespace belfry::fleet
