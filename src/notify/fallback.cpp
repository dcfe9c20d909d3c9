#include "notify/fallback.h"

#include "notify/failing_receivers.h"

#include <algorithm>

namespace belfry::notify {
namespace {

std::string fallback_prefix(std::string_view alarm_id) {
    return fmt::format("fallback|{}|", alarm_id);
}

}  // namespace

bool Fallback::covers(const model::Alarm& alarm) {
    const std::string_view check = health_check_of(alarm);
    return check == "receivers" || check == "routing" || check == "notified" || check == "configuration";
}

bool Fallback::has_sent(const model::Alarm& alarm) const {
    return covers(alarm) && !memory_.with_prefix(fallback_prefix(alarm.id)).empty();
}

void Fallback::forget(const std::string& alarm_id, int64_t at_ms) {
    const auto found = alarms_.find(alarm_id);
    if (found == alarms_.end() || !is_firing(found->second->alarm)) return;
    auto resolved = std::make_shared<model::AlarmEvent>(*found->second);
    resolved->old_state = std::exchange(resolved->alarm.state, model::AlarmState::ok);
    resolved->alarm.state_updated_ms = resolved->at_ms = at_ms;
    resolved->alarm.reason = "The alarm was deleted";
    found->second = std::move(resolved);
}

std::vector<MethodPtr> Fallback::all_receivers(const std::string& tenant) {
    std::vector<MethodPtr> out = catalog_.methods(tenant);
    for (const RoutingPtr routing = catalog_.routing(tenant); const auto& [name, receiver] : routing->receivers)
        out.insert(out.end(), receiver.methods.begin(), receiver.methods.end());
    return out;
}

bool Fallback::is_needed(const model::Alarm& alarm, int64_t now_ms) {
    const AlarmNames names(alarm);
    const auto definition = catalog_.definition(alarm.tenant, alarm.definition_id);
    const auto is_failing = [&](const MethodPtr& method) {
        return FailingReceivers(memory_).contains(alarm.tenant, *method);
    };
    return alarm.state == model::AlarmState::alarm &&
           (definition ? definition->actions_enabled : alarm.actions_enabled) &&
           catalog_.silenced_by(alarm.tenant, names, now_ms).empty() &&
           std::ranges::all_of(catalog_.receivers_of(alarm, names), is_failing);
}

GroupNotice Fallback::notice_for(const EventPtr& event, const MethodPtr& method, int64_t now_ms) {
    const model::Alarm& alarm = event->alarm;
    auto notice = std::make_shared<Notice>();
    notice->key = fmt::format("{}-{}", alarm.id, alarm.state_updated_ms);
    notice->events = {event};
    notice->at_ms = now_ms;
    // A webhook expects the payload that it usually gets: Alertmanager's from a route, Monasca's from an action.
    const RoutingPtr routing = catalog_.routing(alarm.tenant);
    const auto names_it = [&](const auto& used) { return used.first == method->method.name; };
    if (method->method.type == "WEBHOOK" && std::ranges::any_of(routing->used, names_it))
        notice->group = std::make_shared<const GroupFacts>(
            GroupFacts{.key = "fallback/" + alarm.id, .labels = {{"alertname", alarm.name}}});
    return {.tenant = alarm.tenant, .method = method, .notice = std::move(notice)};
}

std::vector<GroupNotice> Fallback::due(int64_t now_ms) {
    std::vector<GroupNotice> out;
    for (const auto& [id, event] : alarms_) {
        const model::Alarm& alarm = event->alarm;
        const std::string prefix = fallback_prefix(id);
        const model::Dimensions notified = memory_.with_prefix(prefix);
        if (!is_firing(alarm)) {
            const auto definition = catalog_.definition(alarm.tenant, alarm.definition_id);
            for (const auto& [key, method_id] : notified) {
                memory_.keep(key, "");
                const MethodPtr method = catalog_.method(alarm.tenant, method_id);
                const bool is_action = definition && std::ranges::count(definition->ok_actions, method_id) > 0;
                if (method && method->sends_resolved() && !is_action) out.push_back(notice_for(event, method, now_ms));
            }
        } else if (notified.empty() && is_needed(alarm, now_ms)) {
            for (const MethodPtr& method : all_receivers(alarm.tenant)) {
                const bool is_subject = health_check_of(alarm) == "receivers" &&
                                        !method->method.id.starts_with(RECEIVER_ID) &&
                                        value_of(alarm.labels, "subject") == method->method.name;
                if (is_subject || FailingReceivers(memory_).contains(alarm.tenant, *method)) continue;
                const std::string key = prefix + method->method.id;
                memory_.keep(key, method->method.id);
                // If the memory is full, it would be sent again every second.
                if (!memory_.recall(key).empty()) out.push_back(notice_for(event, method, now_ms));
            }
        }
    }
    std::erase_if(alarms_, [](const auto& entry) { return !is_firing(entry.second->alarm); });
    return out;
}

}  // namespace belfry::notify
