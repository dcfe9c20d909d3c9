#pragma once

#include "base/clock.h"
#include "entity/entity_config.h"
#include "entity/graph.h"
#include "entity/scanner.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace belfry::entity {

/// The result of one refresh.
struct Snapshot {
    explicit Snapshot(ScanResult scan)
        : graph(std::move(scan.observations)), resource_keys(std::move(scan.resource_keys)) {}

    Graph graph;
    std::set<std::string> resource_keys;
    int64_t scanned_ms = 0;  // 0 until a scan has succeeded
    std::string error;       // of the latest scan
};

/// The entities of all tenants, derived on demand from the query sources. It stores nothing and takes no part in
/// ingestion. Refreshes run on its own thread. Any thread.
class Index {
  public:
    Index(const Clock& clock, const EntityConfig& config, Sources sources, query::BudgetLimits limits);
    ~Index();
    Index(const Index&) = delete;
    Index& operator=(const Index&) = delete;

    /// Starts a refresh if one is due, and waits for it if it is short or the first. Never null.
    [[nodiscard]] std::shared_ptr<const Snapshot> current(const std::string& tenant);
    /// Never waits, and accepts a snapshot that is a minute old. Empty until the first refresh has finished.
    [[nodiscard]] std::shared_ptr<const Snapshot> cached(const std::string& tenant);
    /// `Graph::resolve` on the cached snapshot.
    [[nodiscard]] std::vector<model::EntityRef> resolve(const std::string& tenant,
                                                        const model::EntityIdentity& identity);
    /// Makes the next refresh a rebuild, for example after a deletion.
    void invalidate(const std::string& tenant);
    /// Refreshes tenants that are too large to refresh within a request, and drops unused ones.
    void maintain();
    /// Cancels the running refresh and starts no other.
    void stop();
    /// By tenant. Starts no refresh.
    [[nodiscard]] std::map<std::string, std::shared_ptr<const Snapshot>> snapshots() const;

  private:
    /// Times are monotonic.
    struct Tenant {
        std::shared_ptr<const Snapshot> snapshot;
        bool is_pending = false;
        bool is_invalid = false;
        int64_t used_ms = 0;
        int64_t refreshed_ms = 0;
        int64_t refresh_duration_ms = 0;
        int64_t next_rebuild_ms = 0;

        /// Whether a request can wait for its refresh.
        [[nodiscard]] bool is_small() const;
    };

    /// These two need `mutex_`.
    std::shared_ptr<Tenant> use(const std::string& name);
    void refresh_if_older(const std::string& name, const std::shared_ptr<Tenant>& tenant, int64_t age_ms);
    void run();
    [[nodiscard]] std::shared_ptr<const Snapshot> refresh(const std::string& tenant,
                                                          const Snapshot& previous,
                                                          bool rebuilds) const;

    const Clock& clock_;  // outlives this
    const EntityConfig config_;
    const Sources sources_;
    const query::BudgetLimits limits_;
    const std::shared_ptr<const Snapshot> empty_;
    const std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
    mutable std::mutex mutex_;  // guards what follows, and every Tenant
    std::condition_variable changed_;
    std::map<std::string, std::shared_ptr<Tenant>> tenants_;
    std::deque<std::pair<std::string, std::shared_ptr<Tenant>>> pending_;
    std::thread thread_;  // started by the first refresh
};

}  // namespace belfry::entity
