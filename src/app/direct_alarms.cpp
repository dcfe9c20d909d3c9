#include "app/direct_alarms.h"

#include "catalog/alarm_log.h"

namespace belfry::app {
namespace {

constexpr int64_t DIRECT_RETRY_MS = 30'000;
constexpr int64_t DIRECT_REPEAT_MS = 4LL * 3'600'000;  // the default repeat_interval of routes
constexpr int64_t DIRECT_EXPIRY_MS = 600'000;          // after the failure has ended

}  // namespace

void DirectAlarms::update(std::vector<Failure> failures) {
    const int64_t now_ms = clock_.monotonic_ms();
    for (Failure& failure : failures) {
        const auto [at, is_new] = incidents_.try_emplace(failure.alarm.id);
        Incident& incident = at->second;
        model::Alarm& alarm = incident.event.alarm;
        if (is_new) {
            alarm = std::move(failure.alarm);
            alarm.state = model::AlarmState::ok;
            alarm.created_ms = alarm.started_ms = clock_.now_ms();
            incident.due_ms = now_ms + failure.for_ms;
        } else {
            alarm.reason = std::move(failure.alarm.reason);
            alarm.annotations = std::move(failure.alarm.annotations);
        }
        incident.seen_ms = now_ms;
    }
    for (auto at = incidents_.begin(); at != incidents_.end();)
        at = advance(at->second, now_ms) ? std::next(at) : incidents_.erase(at);
}

bool DirectAlarms::advance(Incident& incident, int64_t now_ms) {
    const bool has_ended = incident.seen_ms != now_ms;
    if (has_ended && (!incident.has_fired || now_ms - incident.seen_ms > DIRECT_EXPIRY_MS)) return false;
    // A node that was cut off from its receivers too reports the outage afterwards.
    const auto state = has_ended && incident.is_delivered ? model::AlarmState::ok : model::AlarmState::alarm;
    model::AlarmEvent& event = incident.event;
    const bool has_changed = event.alarm.state != state;
    if (now_ms < incident.due_ms && !(has_changed && incident.has_fired)) return true;
    if (has_changed) {
        event.id = catalog::random_uuid();
        if (state == model::AlarmState::ok) event.alarm.reason = "The failure is over";
        event.old_state = std::exchange(event.alarm.state, state);
        event.at_ms = event.alarm.state_updated_ms = event.alarm.updated_ms = clock_.now_ms();
    }
    incident.has_fired = true;
    const bool is_sent = send_(event);
    incident.is_delivered |= is_sent;
    incident.due_ms = now_ms + (is_sent ? DIRECT_REPEAT_MS : DIRECT_RETRY_MS);
    if (is_sent) event.id = catalog::random_uuid();  // a repeat is no duplicate
    return !is_sent || state != model::AlarmState::ok;
}

}  // namespace belfry::app
