#pragma once

#include "fleet/registry.h"
#include "uptime/locations.h"
#include "uptime/verdict.h"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::uptime {

inline constexpr std::string_view OUTAGE_KIND = "monitor_outage";  // an empty document for each monitor that is down

using MonitorPtr = std::shared_ptr<const Monitor>;

struct MonitorStatus {
    Monitor monitor;
    std::optional<bool> up;  // none: paused, or no location has a result
    std::string reason;
    std::vector<LocationStatus> locations;
    PingRecord ping;
};

/// An entry of a monitor's history: a check, a job's report, or a missed run.
struct MonitorResult {
    MonitorPtr monitor;
    int64_t time_ms = 0;
    std::string error;  // empty: a success
    std::string location = {};
    int64_t duration_us = 0;  // 0: not known
};

/// The states of all monitors of a tenant.
struct StateSnapshot {
    std::string tenant;
    std::vector<std::pair<MonitorPtr, Verdict>> monitors;
};

/// The leader's in-memory state of all monitors. It evaluates a monitor after each result, and queues the results and the
/// transitions for its owner. It never writes, so it also works on a full disk. Any thread.
class StateTracker {
  public:
    /// The references outlive this.
    struct Parts {
        const Clock& clock;
        const catalog::Catalog& catalog;
        const fleet::Registry& registry;
        std::function<std::vector<CheckResult>()> server_results;  // the new ones, in order; must not block
    };
    explicit StateTracker(Parts parts) : parts_(std::move(parts)), available_since_ms_(parts_.clock.now_ms()) {}

    /// Ordered by ID. Without a tenant, those of all.
    [[nodiscard]] std::vector<MonitorPtr> monitors(std::optional<std::string_view> tenant);
    [[nodiscard]] std::vector<MonitorStatus> statuses(std::optional<std::string_view> tenant);
    [[nodiscard]] Result<MonitorStatus> status(std::string_view tenant, const std::string& id);

    /// The results in a heartbeat that the registry has accepted.
    void receive(std::string_view tenant, const fleet::Heartbeat& heartbeat);
    /// `result` is set if the ping ends a run.
    void record_ping(const std::string& id, const PingRecord& ping, std::optional<MonitorResult> result);
    /// Forgets the monitor's outage, and replaces its last ping.
    void reset(const std::string& id, const PingRecord& ping);

    /// Snapshots that show each transition since the last call, in order. `all_tenants` includes those without one. Call it about
    /// once a second: a long gap means that Belfry was suspended.
    [[nodiscard]] std::vector<StateSnapshot> take_snapshots(bool all_tenants);
    [[nodiscard]] std::vector<MonitorResult> take_results();

    static constexpr size_t RESULTS_MAX = 100'000;  // waiting for `take_results`; further ones are dropped and counted

  private:
    struct Source {
        std::string id;  // of the agent; empty for the server
        std::string location;
        int64_t started_ms = 0;  // of the process that numbered the results
    };
    struct Latest {
        CheckResult result;
        int64_t received_ms = 0;  // monotonic
        int64_t source_started_ms = 0;
    };
    struct Entry {
        MonitorPtr monitor;
        std::map<std::string, Latest> latest;  // by source ID
        PingRecord ping;
        Verdict verdict;
        std::vector<Verdict> transitions;  // since the last snapshot
    };

    // The caller holds the mutex.
    /// Catches up with the catalog, the clock and the server's own checks.
    void refresh(Locations& locations);
    void load(const std::string& id, const catalog::Document& document, const catalog::Snapshot& snapshot);
    void accept(
        Entry& entry, const Source& source, const CheckResult& result, bool is_for_history, Locations& locations);
    void queue(MonitorResult result);
    [[nodiscard]] std::vector<LocationStatus> location_statuses(const Entry& entry, Locations& locations) const;
    void evaluate(Entry& entry, Locations& locations);
    [[nodiscard]] MonitorStatus status_of(Entry& entry, Locations& locations);

    const Parts parts_;
    std::mutex mutex_;  // guards all below
    std::shared_ptr<const catalog::Documents> documents_ = std::make_shared<catalog::Documents>();
    std::map<std::string, Entry> entries_;  // by monitor ID
    std::set<std::string> changed_tenants_;
    std::vector<MonitorResult> results_;
    int64_t now_ms_ = 0;  // as of `refresh`, so that a suspend cannot fall between its detection and an evaluation
    int64_t available_since_ms_;
    int64_t snapshot_ms_ = 0;  // of the last `take_snapshots`; 0: none yet
};

}  // namespace belfry::uptime
