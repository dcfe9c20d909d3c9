#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/entities.h"
#include "app/components/queries.h"
#include "app/gauge_writer.h"
#include "datapath/data_path.h"
#include "events/metric_changes.h"
#include "events/tracker.h"

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::app {

/// Every node's collector of exceptions and versions. In sharded mode, it sends them to the leader.
class EventCollectorComponent final : public Component {
  public:
    explicit EventCollectorComponent(Shared& shared) : shared_(shared) {}

    void start() override;
    void every_second() override;
    void stop() override;

  private:
    [[nodiscard]] bool relays() const;
    void send_to_leader();

    Shared& shared_;
    events::Collector::Cursor sent_;
    uint32_t term_ = 0;  // of the leader that has received them
    std::future<void> sending_;
};

/// Events and error tracking, on the leader. It has threads only while there is work.
class EventComponent final : public Component {
  public:
    struct Uses {
        datapath::DataPath& data;
        CatalogComponent& catalog;
        QueryComponent& queries;
        EntityComponent& entities;
    };
    EventComponent(Shared& shared, Uses uses);

    /// Returns when the lines are durable. Any thread.
    [[nodiscard]] Status write(const events::EventLogBatch& batch);
    /// Adds the services that run in the event's pod or workload to its entities. Any thread.
    void add_services(events::Event& event) const;

    void add_routes(http::Router& router) override;
    void start() override;
    void every_second() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    void track(bool is_housekeeping);
    [[nodiscard]] Status write_gauges();
    [[nodiscard]] Status remove_demo();
    void expire_examples();
    [[nodiscard]] Status erase_cleared_titles();
    [[nodiscard]] Status check_metrics();
    [[nodiscard]] Status backfill();
    [[nodiscard]] Status backfill_tenant(const std::string& tenant, model::TimeRange range);
    [[nodiscard]] query::Context context_of(std::string_view tenant) const;
    [[nodiscard]] Result<std::vector<std::string>> tenants(model::TimeRange range) const;

    Shared& shared_;
    const Uses uses_;
    const events::EventParts parts_;
    const std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
    std::optional<events::Tracker> tracker_;
    std::atomic<bool> is_started_{false};  // tracker_ exists
    int64_t started_ms_ = 0;
    int64_t new_from_ms_ = 0;
    std::shared_ptr<const catalog::Snapshot> definitions_;

    // Each group belongs to its task while that runs. Deadlines are monotonic.
    GaugeWriter gauges_;
    fleet::Gauges alerting_;
    std::set<std::pair<std::string, std::string>> cleared_titles_;  // see `ErrorGroups::take_cleared_titles`
    int64_t next_gauges_ms_ = 0;
    int64_t next_housekeeping_ms_ = 0;
    int64_t demo_removal_ms_ = INT64_MAX;
    std::future<void> tracking_;

    events::MetricChanges metric_changes_;
    int64_t checked_until_ms_ = 0;
    uint64_t checked_offset_ = 0;
    int64_t next_check_ms_ = 0;
    std::future<void> checking_;

    bool is_backfilled_ = false;
    int64_t next_backfill_ms_ = 0;
    std::future<void> backfilling_;

    mutable std::mutex mutex_;  // guards what follows
    std::string store_error_;
    int64_t failing_since_ms_ = 0;
};

}  // namespace belfry::app
