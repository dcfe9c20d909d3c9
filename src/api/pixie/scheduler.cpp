#include "api/pixie/scheduler.h"

#include "api/pixie/window_run.h"
#include "base/log.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"
#include "resource/adapter.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

constexpr int64_t DESTINATION_TIMEOUT_MS = 10'000;

void record_run(ScheduleProgress& progress, ScheduleRun run) {
    if (!progress.runs.empty() && progress.runs.front().outcome == "retrying") progress.runs.pop_front();
    if (run.outcome != "retrying") progress.next_ms = run.to_ms;
    if (run.rows > 0) progress.alarm = {run.ran_ms, run.rows};
    progress.runs.push_front(std::move(run));
    if (progress.runs.size() > ScheduleProgress::RUNS_MAX) progress.runs.pop_back();
}

int64_t due_ms(const Schedule& schedule, int64_t from_ms) {
    return from_ms + schedule.interval_ms + schedule.delay_ms;
}

}  // namespace

Scheduler::Scheduler(PxlParts parts, std::function<bool()> may_act, DescribeUser describe_user)
    : parts_(std::move(parts)),
      owners_{parts_, std::move(describe_user)},
      may_act_(std::move(may_act)),
      started_ms_(parts_.clock.now_ms()),
      schedules_(parts_.catalog),
      destinations_(parts_.catalog),
      progress_(parts_.catalog) {}

ScheduleProgress Scheduler::progress_of(const Schedule& schedule) const {
    Result<ScheduleProgress> stored = progress_.find(schedule.tenant, schedule.id);
    ScheduleProgress out = stored.ok() ? *std::move(stored) : ScheduleProgress{};
    if (out.enabled_ms != schedule.enabled_ms)
        out.next_ms = std::max(out.next_ms, schedule.enabled_ms - schedule.enabled_ms % schedule.interval_ms);
    out.enabled_ms = schedule.enabled_ms;
    return out;
}

bool Scheduler::has_room_for(const Slot& slot) const {
    size_t to_receiver = 0;
    size_t retries = 0;
    for (const auto& [id, other] : slots_) {
        if (!other.is_running) continue;
        if (slot.is_retry && other.is_retry && other.receiver == slot.receiver) return false;
        to_receiver += other.receiver == slot.receiver ? 1U : 0U;
        retries += other.is_retry ? 1U : 0U;
    }
    return to_receiver < THREADS - 1 && (!slot.is_retry || retries < THREADS - 1);
}

std::optional<Schedule> Scheduler::claim_due() {
    const auto all = schedules_.all();
    const std::lock_guard lock(mutex_);
    const Schedule* oldest = nullptr;
    int64_t oldest_ms = parts_.clock.now_ms() + 1;
    for (const Schedule& schedule : *all) {
        Slot& slot = slots_[schedule.id];
        if (slot.is_running || !schedule.enabled) continue;
        if (slot.revision != schedule.revision)
            slot = {.revision = schedule.revision,
                    .next_ms = progress_of(schedule).next_ms,
                    .receiver = Destination::document_id(schedule.tenant, schedule.destination)};
        const int64_t at_ms = due_ms(schedule, slot.next_ms);
        // Ordered by the last run, so that one schedule's catch-up does not starve the others.
        const int64_t turn_ms = std::max(at_ms, std::min(slot.ran_ms, parts_.clock.now_ms()));
        if (turn_ms >= oldest_ms || !slot.backoff.due(parts_.clock.monotonic_ms()) || !has_room_for(slot)) continue;
        oldest = &schedule;
        oldest_ms = turn_ms;
    }
    if (oldest == nullptr) return std::nullopt;
    slots_[oldest->id].is_running = true;
    return *oldest;
}

bool Scheduler::run_next() {
    if (*cancelled_ || !may_act_()) return false;
    const std::optional<Schedule> schedule = claim_due();
    if (!schedule) return false;
    ScheduleProgress progress = progress_of(*schedule);
    const int64_t from_ms = progress.next_ms;
    if (due_ms(*schedule, from_ms) <= parts_.clock.now_ms()) attempt(*schedule, progress);
    const bool has_advanced = progress.next_ms != from_ms;
    const Status saved = has_advanced || !*cancelled_ ? checkpoint(*schedule, progress) : Status();
    if (!saved.ok())
        log_warn("pxl", "cannot save the checkpoint of a scheduled script; its window will run again",
                 {{"schedule", schedule->name}, {"error", saved.error().message}});
    const std::lock_guard lock(mutex_);
    const auto slot = slots_.find(schedule->id);
    if (slot == slots_.end()) return true;
    slot->second.is_running = false;
    slot->second.ran_ms = parts_.clock.now_ms();
    slot->second.next_ms = saved.ok() ? progress.next_ms : from_ms;
    slot->second.is_retry = !saved.ok() || !has_advanced;
    if (!slot->second.is_retry)
        slot->second.backoff.succeeded();
    else
        slot->second.backoff.failed(parts_.clock.monotonic_ms(), {});
    return true;
}

Result<ScheduleRun> Scheduler::run_once(const Schedule& schedule, int64_t from_ms, bool requires_live_nodes) const {
    WindowRequest window{from_ms, from_ms + schedule.interval_ms, std::nullopt, requires_live_nodes, cancelled_};
    if (!schedule.destination.empty()) {
        window.destination =
            TRY(destinations_.find(schedule.tenant, Destination::document_id(schedule.tenant, schedule.destination)))
                .endpoint;
        window.destination->is_named = true;
        window.destination->timeout_ms = DESTINATION_TIMEOUT_MS;
    }
    Schedule restricted = schedule;
    restricted.author = TRY(owners_.rights_of(schedule));
    return run_window(parts_, restricted, window);
}

void Scheduler::attempt(const Schedule& schedule, ScheduleProgress& progress) const {
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t from_ms = progress.next_ms;
    // The settled clock does not follow a forward jump at once.
    if (const int64_t expired = (parts_.clock.settled_ms() - CATCH_UP_MS - from_ms) / schedule.interval_ms; expired > 0)
        return record_run(progress, {.from_ms = from_ms,
                                     .to_ms = from_ms + expired * schedule.interval_ms,
                                     .ran_ms = now_ms,
                                     .outcome = "skipped",
                                     .message = "these windows are more than 24 hours old"});
    const bool is_retry = !progress.runs.empty() && progress.runs.front().outcome == "retrying" &&
                          progress.runs.front().from_ms == from_ms;
    const int64_t attempts = is_retry ? progress.runs.front().attempts + 1 : 1;
    // After a restart, agents need time to reconnect, however old the window is.
    const bool waits_for_nodes = now_ms < std::max(due_ms(schedule, from_ms), started_ms_) + NODE_WAIT_MS;
    const int64_t began_ms = parts_.clock.monotonic_ms();
    Result<ScheduleRun> ran = run_once(schedule, from_ms, waits_for_nodes);
    if (!ran.ok() && *cancelled_) return;
    ScheduleRun run = ran.ok() ? *ran : ScheduleRun{};
    if (!ran.ok()) {
        run.outcome = may_pass(ran.error().code) || attempts < ATTEMPTS_MAX ? "retrying" : "skipped";
        run.message = fleet::shortened(ran.error().message, fleet::MESSAGE_BYTES_MAX);
    }
    run.from_ms = from_ms;
    run.to_ms = from_ms + schedule.interval_ms;
    run.ran_ms = now_ms;
    run.duration_ms = parts_.clock.monotonic_ms() - began_ms;
    run.attempts = attempts;
    record_run(progress, std::move(run));
}

Status Scheduler::checkpoint(const Schedule& schedule, const ScheduleProgress& progress) {
    const std::lock_guard lock(write_mutex_);
    if (!schedules_.find(schedule.tenant, schedule.id).ok()) return {};
    TRY(parts_.changes.save_document(progress.to_document(schedule), "belfry"));
    if (schedule.owner.empty()) (void)assign_owner(schedule);  // retried at the next checkpoint
    return {};
}

Status Scheduler::assign_owner(Schedule schedule) {
    schedule.owner = owners_.owner_for(schedule);
    const auto snapshot = parts_.catalog.snapshot();
    const catalog::Document* stored = snapshot->document(Schedule::KIND, schedule.id, schedule.tenant);
    if (schedule.owner.empty() || stored == nullptr || stored->updated_ms != schedule.revision) return {};
    catalog::Document owned = *stored;
    owned.json =
        resource::with_fields(resource::json_view(owned.json), {{"owner", resource::json_string(schedule.owner)}})
            .dump();
    TRY(parts_.changes.make_all({std::move(owned)}, *snapshot, "belfry"));
    return {};
}

Result<std::string> Scheduler::save(Schedule schedule) {
    JsonWriter json;
    schedule.write_settings(json.begin_object());
    schedule.author.tenant = schedule.tenant;
    const resource::SaveRequest request{schedule.author, resource::json_view(json.end_object().text()), schedule.id};
    return TRY(resource::save(parts_.changes, schedule_kind(), request)).id;
}

Status Scheduler::remove(const std::string& tenant, const std::string& id, std::string_view by) {
    return resource::remove(parts_.changes, schedule_kind(), {.user = std::string(by), .tenant = tenant}, id);
}

Status Scheduler::save_destination(const Destination& destination, std::string_view by) {
    const JsonView spec = resource::with_fields(resource::json_view(destination.to_document().json),
                                                {{"name", resource::json_string(destination.name)}});
    TRY(resource::save(parts_.changes, destination_kind(),
                       {{.user = std::string(by), .tenant = destination.tenant}, spec}));
    return {};
}

Status Scheduler::remove_destination(const std::string& tenant, const std::string& name, std::string_view by) {
    return resource::remove(parts_.changes, destination_kind(), {.user = std::string(by), .tenant = tenant},
                            Destination::document_id(tenant, name));
}

void Scheduler::add_gauges(fleet::Gauges& out) const {
    const int64_t now_ms = parts_.clock.now_ms();
    const auto all = schedules_.all();
    for (const Schedule& schedule : *all) {
        if (!schedule.enabled) continue;
        const ScheduleProgress progress = progress_of(schedule);
        const std::vector<model::Label> labels = {{"schedule", schedule.name}};
        const int64_t lag_ms = std::max<int64_t>(now_ms - due_ms(schedule, progress.next_ms), 0);
        out.set(schedule.tenant, "belfry_schedule_lag_seconds", labels, static_cast<double>(lag_ms) / 1e3);
        const auto last = std::find_if(progress.runs.begin(), progress.runs.end(),
                                       [](const ScheduleRun& run) { return run.outcome != "retrying"; });
        const bool is_failing =
            last != progress.runs.begin() || (last != progress.runs.end() && last->outcome == "skipped");
        out.set(schedule.tenant, "belfry_schedule_failing", labels, is_failing ? 1 : 0);
        if (!schedule.alarm || last == progress.runs.end()) continue;
        const int64_t held_rows = now_ms - progress.alarm.ran_ms < ALARM_HOLD_MS ? progress.alarm.rows : 0;
        if (last->outcome == "skipped" && held_rows == 0) continue;  // unknown, not zero
        out.set(schedule.tenant, "belfry_schedule_alarm_rows", labels,
                static_cast<double>(last->rows > 0 ? last->rows : held_rows));
    }
}

}  // namespace belfry::pixie
