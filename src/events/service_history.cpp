#include "events/service_history.h"

#include <algorithm>
#include <cstdlib>

namespace belfry::events {
namespace {

// A version or process has stopped if it is silent for two export intervals while others send this many spans, which
// is unlikely to be chance. With little traffic, a longer silence decides.
constexpr int64_t SILENCE_MS = 10'000;
constexpr uint64_t SILENCE_SPANS = 20;
constexpr int64_t LONG_SILENCE_MS = 300'000;
constexpr uint64_t LONG_SILENCE_SPANS = 5;
constexpr int64_t DAILY_TAKEOVERS_MAX =
    3;  // a version that returns more often alternates with another, as a cron job does
constexpr int64_t HISTORY_DAY_MS = 86'400'000;
constexpr int64_t STEADY_VERSION_MS = 60'000;
constexpr size_t VERSIONS_KEPT = 20;
constexpr size_t PROCESSES_KEPT = 1'000;

bool has_stopped(int64_t silence_ms, uint64_t other_spans) {
    return (silence_ms >= SILENCE_MS && other_spans >= SILENCE_SPANS) ||
           (silence_ms >= LONG_SILENCE_MS && other_spans >= LONG_SILENCE_SPANS);
}

Event version_event(
    const Origin& origin, EventKind kind, const std::string& version, const std::string& previous, int64_t time_ms) {
    Event out{.id = stable_id(origin.tenant, origin.service(), fmt::format("version {} {}", version, time_ms)),
              .tenant = origin.tenant,
              .time_ms = time_ms,
              .kind = kind,
              .title = deployment_title(kind, version),
              .description = "Previous version: " + previous,
              .version = version};
    for (const model::EntityRef& entity : origin.entities)
        if (entity.type == model::EntityType::service || entity.type == model::EntityType::workload)
            out.entities.push_back(entity);
    return out;
}

}  // namespace

std::string deployment_title(EventKind kind, std::string_view version) {
    return kind == EventKind::rollback ? fmt::format("Rolled back to version {}", version)
                                       : fmt::format("Version {} was deployed", version);
}

bool ServiceHistory::Version::is_overdue(int64_t silence_ms) const {
    const int64_t active_ms = last_ms - first_ms;
    return active_ms >= STEADY_VERSION_MS && std::min(spans, missed) >= SILENCE_SPANS &&
           spans * static_cast<uint64_t>(silence_ms) / static_cast<uint64_t>(active_ms) >= SILENCE_SPANS;
}

bool ServiceHistory::observe(const Activity& activity, std::vector<Event>& out) {
    last_seen_ms_ = std::max(last_seen_ms_, activity.last_ms);
    if (activity.origin->process != 0) update_process(activity, out);
    if (activity.origin->version.empty()) return false;
    const bool is_new = !versions_.contains(activity.origin->version);
    if (is_new) add_version(activity, out);
    return update_version(activity, out) || is_new;
}

void ServiceHistory::add_version(const Activity& activity, std::vector<Event>& out) {
    const Origin& origin = *activity.origin;
    if (versions_.empty()) {
        current_ = origin.version;
    } else {
        const auto oldest = std::min_element(versions_.begin(), versions_.end(), [](const auto& a, const auto& b) {
            return a.second.first_ms < b.second.first_ms;
        });
        const Version& first = oldest->second;
        const bool ran_from_start = std::abs(activity.first_ms - first.first_ms) < SILENCE_MS &&
                                    activity.first_ms <= first.last_ms && activity.last_ms >= first.first_ms;
        const bool changes_constantly =
            versions_.size() >= VERSIONS_KEPT && activity.first_ms - first.first_ms < LONG_SILENCE_MS;
        if (!ran_from_start &&
            !changes_constantly)  // telemetry that arrives late can show that the oldest version was deployed
            out.push_back(
                activity.first_ms < first.first_ms
                    ? version_event(origin, EventKind::deployment, oldest->first, origin.version, first.first_ms)
                    : version_event(origin, EventKind::deployment, origin.version, current_, activity.first_ms));
        if (activity.first_ms >= versions_[current_].first_ms) current_ = origin.version;
    }
    if (versions_.size() >= VERSIONS_KEPT)
        versions_.erase(std::min_element(versions_.begin(), versions_.end(), [&](const auto& a, const auto& b) {
            return std::pair(a.first == current_, a.second.last_ms) < std::pair(b.first == current_, b.second.last_ms);
        }));
    versions_[origin.version].first_ms = activity.first_ms;
}

bool ServiceHistory::update_version(const Activity& activity, std::vector<Event>& out) {
    const std::string& name = activity.origin->version;
    Version& own = versions_[name];
    const bool kept_serving = activity.first_ms - own.last_ms < STEADY_VERSION_MS;
    bool changed = false;
    if (activity.last_ms > own.last_ms) {
        changed = activity.last_ms / HISTORY_DAY_MS != own.last_ms / HISTORY_DAY_MS;
        if (changed) own.takeovers = 0;
        changed |= own.is_retired;
        if (own.is_retired && activity.first_ms >= own.last_ms + SILENCE_MS) own.returned_ms = activity.first_ms;
        if (own.is_aborted) {
            out.push_back(version_event(*activity.origin, EventKind::deployment, name, current_, activity.first_ms));
            current_ = name;
            own.returned_ms = 0;
            own.is_aborted = false;
        }
        own.spans += activity.count;
        own.is_retired = false;
        own.last_ms = activity.last_ms;
        own.missed = 0;
    }
    for (auto& [other_name, other] : versions_) {
        const int64_t silence_ms = activity.last_ms - other.last_ms;
        if (other.is_retired || silence_ms <= 0) continue;
        other.missed += activity.count;
        if (!has_stopped(silence_ms, other.missed)) continue;
        if (other_name == current_) {
            if (own.returned_ms == 0 && silence_ms < LONG_SILENCE_MS) continue;  // a canary gets few requests
            if (activity.last_ms - own.returned_ms < SILENCE_MS) continue;       // a short job of an old version
            const EventKind kind = own.first_ms < other.first_ms ? EventKind::rollback : EventKind::deployment;
            if (own.returned_ms != 0 && ++own.takeovers <= DAILY_TAKEOVERS_MAX)
                out.push_back(version_event(*activity.origin, kind, name, current_, own.returned_ms));
            other.is_aborted = kept_serving && own.returned_ms == 0 && own.first_ms + SILENCE_MS <= other.first_ms &&
                               other.is_overdue(silence_ms) && ++own.takeovers <= DAILY_TAKEOVERS_MAX;
            if (other.is_aborted) out.push_back(version_event(*activity.origin, kind, name, current_, other.last_ms));
            own.returned_ms = 0;
            current_ = name;
        }
        other.is_retired = true;
        other.returned_ms = 0;
        changed = true;
    }
    return changed;
}

// A new process is a restart if all earlier ones in its place have stopped. Otherwise it is another worker.
void ServiceHistory::update_process(const Activity& activity, std::vector<Event>& out) {
    const Origin& origin = *activity.origin;
    if (processes_.size() >= PROCESSES_KEPT && !processes_.contains(origin.process)) return;
    Process& process = processes_[origin.process];
    Activity& own = process.activity;
    own = {activity.origin, own.origin ? std::min(own.first_ms, activity.first_ms) : activity.first_ms,
           std::max(own.last_ms, activity.last_ms), own.count + activity.count};
    if (process.is_judged || !has_stopped(own.last_ms - own.first_ms, own.count)) return;
    process.is_judged = true;
    const Activity* previous = nullptr;
    for (const auto& [id, other] : processes_)
        if (other.activity.origin->place == origin.place && other.activity.first_ms < own.first_ms &&
            (previous == nullptr || other.activity.last_ms > previous->last_ms))
            previous = &other.activity;
    if (previous == nullptr || previous->last_ms > own.first_ms || own.first_ms - previous->last_ms > LONG_SILENCE_MS ||
        previous->origin->version != origin.version)
        return;
    out.push_back({.id = stable_id(origin.tenant, origin.service(), fmt::format("restart {}", own.first_ms)),
                   .tenant = origin.tenant,
                   .time_ms = own.first_ms,
                   .kind = EventKind::restart,
                   .entities = origin.entities,
                   .title = "A process restarted",
                   .description = origin.entities.size() > 1 ? "On " + origin.entities[1].display_name() : ""});
}

void ServiceHistory::expire_processes(int64_t now_ms) {
    std::erase_if(processes_,
                  [&](const auto& entry) { return entry.second.activity.last_ms < now_ms - 12 * LONG_SILENCE_MS; });
}

std::string ServiceHistory::to_json() const {
    JsonWriter json;
    json.begin_object().field("current", current_).key("versions").begin_object();
    for (const auto& [name, version] : versions_) {
        json.key(name).begin_object().field("first_ms", version.first_ms).field("last_ms", version.last_ms);
        json.field("retired", version.is_retired).field("returned_ms", version.returned_ms).end_object();
    }
    return json.end_object().end_object().take();
}

ServiceHistory ServiceHistory::from_json(const JsonView& json) {
    ServiceHistory out;
    out.current_ = json.string_or("current", "");
    for (const std::string& name : json.get("versions").keys()) {
        const JsonView one = json.get("versions").get(name);
        out.versions_[name] = {one.int_or("first_ms", 0), one.int_or("last_ms", 0), one.bool_or("retired", false),
                               one.int_or("returned_ms", 0)};
        out.last_seen_ms_ = std::max(out.last_seen_ms_, one.int_or("last_ms", 0));
    }
    return out;
}

}  // namespace belfry::events
