#pragma once

#include "events/collector.h"
#include "events/error_counter.h"
#include "events/service_history.h"

#include <atomic>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::events {

/// Turns observations into events and error groups, for one leadership term. It stores events first, then the state that
/// keeps them from being detected again, then counts. After a crash in between, a replay gives events with the same IDs.
class Tracker {
  public:
    /// `parts` and `collector`, which may be null, outlive this. Error groups are no news before `new_from_ms`.
    Tracker(const EventParts& parts, const Collector* collector, int64_t new_from_ms);

    // One thread at a time.
    [[nodiscard]] bool has_work() const;
    /// After an error, the next step retries.
    [[nodiscard]] Status step(bool is_final = false);
    void expire();
    /// Forgets the versions and error groups of the demo.
    void remove_demo();
    [[nodiscard]] bool has_demo() const;

    // Any thread.
    /// An event that was detected elsewhere, for the next step.
    void submit(Event event);
    /// A user's own event. Returns it when it is durable.
    [[nodiscard]] Result<Event> record(Event event) const;
    [[nodiscard]] ErrorGroups& groups() { return groups_; }
    /// Somebody reads the counts, so the next ones are stored without delay.
    void expedite() { next_store_ms_ = 0; }

    struct Health {
        uint64_t services = 0;       // of the tenant with the most
        bool has_ungrouped = false;  // this and the next: within ten minutes
        bool has_dropped = false;
        ErrorGroups::Usage groups;
    };
    [[nodiscard]] Health health() const;

  private:
    struct Service {
        std::string tenant;
        ServiceHistory history;
    };
    [[nodiscard]] Status load();
    void observe(std::vector<Activity> activity, std::vector<Event>& out);
    /// The recent event that describes the same change.
    [[nodiscard]] std::optional<Event> find_duplicate(const Event& event) const;
    void accept(Event event);
    void note_dropped(uint64_t count);
    [[nodiscard]] Status store(bool is_final);
    void remove_services(const std::function<bool(const std::string& id, const Service&)>& is_removed);

    const EventParts& parts_;
    const Collector* const collector_;
    const int64_t new_from_ms_;
    Collector::Cursor cursor_;
    ErrorGroups groups_;
    std::optional<ErrorCounter> counter_;  // once the stored state is loaded
    std::map<std::string, Service> services_;
    std::map<std::string, uint64_t> services_by_tenant_;
    std::set<std::string> unsaved_services_;
    std::vector<Event> unstored_;
    std::optional<int64_t> dropped_ms_;
    std::atomic<int64_t> next_store_ms_{0};
    mutable std::mutex mutex_;  // guards what follows
    std::vector<Event> submitted_;
    Health health_;
};

}  // namespace belfry::events
