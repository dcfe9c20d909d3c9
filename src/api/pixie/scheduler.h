#pragma once

#include "api/pixie/pixie_api.h"
#include "api/pixie/schedule.h"
#include "api/pixie/schedule_owner.h"
#include "base/backoff.h"
#include "fleet/gauges.h"
#include "fleet/parsed_documents.h"

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>

namespace belfry::resource {
struct Kind;
}

namespace belfry::pixie {

/// Runs scheduled scripts window by window. A window's checkpoint is written after its exports, so after a crash or a failover
/// at most that window runs again, with the same bounds. Only the leader has one. Any thread.
class Scheduler {
  public:
    /// `may_act` is false if another node may have become the leader.
    Scheduler(PxlParts parts, std::function<bool()> may_act, DescribeUser describe_user = {});

    /// Runs the most overdue window that no other thread is running. False if there is none.
    bool run_next();
    /// Interrupts running scripts. Their windows are left to the next leader.
    void cancel() { *cancelled_ = true; }

    [[nodiscard]] resource::Kind schedule_kind();
    [[nodiscard]] resource::Kind destination_kind();
    /// Creates the schedule if it has no ID. Returns the ID.
    [[nodiscard]] Result<std::string> save(Schedule schedule);
    [[nodiscard]] Status remove(const std::string& tenant, const std::string& id, std::string_view by);
    [[nodiscard]] Status save_destination(const Destination& destination, std::string_view by);
    /// `conflict` while a schedule uses it.
    [[nodiscard]] Status remove_destination(const std::string& tenant, const std::string& name, std::string_view by);

    [[nodiscard]] const PxlParts& parts() const { return parts_; }
    [[nodiscard]] const fleet::ParsedDocuments<Schedule>& schedules() const { return schedules_; }
    [[nodiscard]] const fleet::ParsedDocuments<Destination>& destinations() const { return destinations_; }
    [[nodiscard]] ScheduleProgress progress_of(const Schedule& schedule) const;
    void add_gauges(fleet::Gauges& out) const;

    static constexpr size_t THREADS = 4;                      // that call `run_next`
    static constexpr size_t SCHEDULES_MAX = 200;              // per tenant
    static constexpr int64_t NODE_WAIT_MS = 120'000;          // a window is retried this long for a missing node
    static constexpr int64_t CATCH_UP_MS = 24 * 3'600'000LL;  // captured rows are never older
    static constexpr int64_t ATTEMPTS_MAX = 3;                // of a window whose error is not transient
    static constexpr int64_t ALARM_HOLD_MS = 120'000;         // exceeds the alarm's evaluation interval

  private:
    struct Slot {
        int64_t revision = 0;
        int64_t next_ms = 0;  // as in the checkpoint
        int64_t ran_ms = 0;
        bool is_running = false;
        bool is_retry = false;
        std::string receiver;  // the tenant and the destination
        Backoff backoff{1'000, 60'000};
    };
    /// Keeps threads free while a destination hangs. The caller holds `mutex_`.
    [[nodiscard]] bool has_room_for(const Slot& slot) const;
    [[nodiscard]] std::optional<Schedule> claim_due();
    /// Runs the next window, and updates `progress`.
    void attempt(const Schedule& schedule, ScheduleProgress& progress) const;
    [[nodiscard]] Result<ScheduleRun> run_once(const Schedule& schedule,
                                               int64_t from_ms,
                                               bool requires_live_nodes) const;
    /// Records the owner of a schedule that an earlier release saved.
    [[nodiscard]] Status assign_owner(Schedule schedule);
    [[nodiscard]] Status checkpoint(const Schedule& schedule, const ScheduleProgress& progress);

    const PxlParts parts_;
    const ScheduleOwners owners_;
    const std::function<bool()> may_act_;
    const int64_t started_ms_;
    const fleet::ParsedDocuments<Schedule> schedules_;
    const fleet::ParsedDocuments<Destination> destinations_;
    const fleet::ParsedDocuments<ScheduleProgress> progress_;
    const std::shared_ptr<std::atomic<bool>> cancelled_ = std::make_shared<std::atomic<bool>>(false);
    std::mutex write_mutex_;             // held from reading a document to writing one that depends on it
    std::mutex mutex_;                   // guards slots_
    std::map<std::string, Slot> slots_;  // by schedule ID
};

/// `/api/v1/pxl/schedules`, `/api/v1/pxl/destinations` and `/api/v1/pxl/presets`. `scheduler` outlives the routes.
void add_schedule_routes(http::Router& router, Scheduler& scheduler);

}  // namespace belfry::pixie
