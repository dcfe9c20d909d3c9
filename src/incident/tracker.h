#pragma once

#include "base/clock.h"
#include "incident/correlator.h"
#include "insight/insight_config.h"
#include "notify/incident_source.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace belfry::incident {

using AlarmPtr = std::shared_ptr<const model::Alarm>;

/// An alarm whose `for` period is about to end.
struct PendingAlarm {
    AlarmPtr alarm;
    int64_t onset_ms = 0;
    std::string covered_by = {};  // the ID of the alarm that reports its cause
};

/// The leader's incidents that are not archived yet, of all tenants. Any thread.
class Tracker final : public notify::IncidentSource {
  public:
    /// Per tenant; about 30 MB. Further alarms are notified without an incident or a cause.
    static constexpr size_t FIRINGS_MAX = 10'000;

    struct Parts {
        const Clock& clock;                    // outlives this
        const insight::InsightConfig& config;  // likewise
        std::function<std::vector<AlarmPtr>()> alarms;
        /// These two use the cached entity graph and never wait.
        std::function<AlarmDescription(const model::Alarm&)> describe;
        std::function<std::vector<Neighbor>(const std::string& tenant, const model::EntityRef&)> neighbors;
        /// May wait.
        std::function<void(const std::string& tenant)> refresh_graph;
    };
    explicit Tracker(Parts parts) : parts_(std::move(parts)) {}

    void restore(const std::vector<notify::StateRow>& rows) override;
    void observe(const model::AlarmEvent& event) override;
    [[nodiscard]] std::vector<notify::StateRow> take() override;
    void put_back(const std::vector<notify::StateRow>& rows) override;
    [[nodiscard]] std::string correlate(const model::Alarm& alarm) override;
    [[nodiscard]] Context context_of(const model::Alarm& alarm) const override;
    [[nodiscard]] uint64_t merge_count() const override { return merges_; }

    /// Correlates the alarms that have fired since the last call, on a refreshed entity graph.
    void correlate_new();
    /// Replaces the pending alarms. One thread at a time.
    void set_pending(const std::vector<PendingAlarm>& alarms);
    /// The firings and pending alarms whose entities are known.
    [[nodiscard]] std::vector<FiringPtr> analyzable() const;
    void add_analysis(const Firing& analyzed, Analysis analysis);

    struct Closing {
        std::vector<Incident> due;    // to be archived
        int64_t next_ms = INT64_MAX;  // when the next one is due
        size_t open_count = 0;
    };
    [[nodiscard]] Closing closing() const;
    /// Forgets an archived incident, unless it has changed.
    void close(const Incident& incident);

    /// An empty tenant means all.
    [[nodiscard]] std::vector<Incident> incidents(const std::string& tenant) const;
    /// By its ID, or by that of an incident that was merged into it.
    [[nodiscard]] std::optional<Incident> find(const std::string& tenant, const std::string& id) const;
    /// Including the one that is pending.
    [[nodiscard]] std::vector<FiringPtr> firings_of(const std::string& tenant, const std::string& alarm_id) const;
    /// Changes whenever there may be background work.
    [[nodiscard]] uint64_t version() const { return version_; }
    /// Those that have reached FIRINGS_MAX.
    [[nodiscard]] std::vector<std::string> full_tenants() const;

  private:
    struct Pending {
        FiringPtr firing;
        int64_t seen_ms = 0;  // monotonic
    };

    void describe_and_link(const std::string& id, const model::Alarm& alarm);
    [[nodiscard]] std::vector<Neighbor> neighbors_of(const std::string& tenant, const AlarmDescription& about) const;
    // These need `mutex_`.
    Correlator& correlator_of(const std::string& tenant);
    [[nodiscard]] FiringPtr latest_of(const std::string& tenant, const std::string& alarm_id) const;
    void begin_firing(const model::Alarm& alarm, int64_t fired_ms);
    void record_covered(const PendingAlarm& effect);
    void note_affected(const Firing& pending);
    void end_firing(Firing firing, int64_t at_ms, bool is_deleted);

    const Parts parts_;
    std::atomic<uint64_t> merges_{0};
    std::atomic<uint64_t> version_{0};
    mutable std::mutex mutex_;  // guards what follows
    std::map<std::string, Correlator> tenants_;
    std::map<std::string, AlarmPtr> uncorrelated_;  // by firing ID
    std::map<std::string, Pending> pending_;        // by alarm ID
    std::map<std::string, FiringPtr> unsaved_;      // by firing ID; null if it was removed
    /// The subjects of pending alarms, by tenant, environment and the entity of their likely cause.
    std::map<std::tuple<std::string, std::string, model::EntityRef>, std::set<model::EntityRef>> affected_;
};

}  // namespace belfry::incident
