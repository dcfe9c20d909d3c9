#include "notify/delivery_checks.h"

#include "model/control_alert.h"
#include "notify/failing_receivers.h"
#include "notify/fallback.h"

#include <algorithm>
#include <map>

namespace belfry::notify {
namespace {

constexpr size_t SCAN_PAUSE_MS_MAX = 60'000;  // below that, a millisecond for each definition and alarm
constexpr int64_t SETUP_GRACE_MS = 60'000;    // between creating a receiver and selecting it

/// Counts things and names the first in alphabetical order, so that the sentence is stable.
struct NamedCount {
    size_t count = 0;
    std::string example;

    void add(const std::string& name) {
        if (count++ == 0 || name < example) example = name;
    }
    [[nodiscard]] std::string text() const {
        return count == 1 ? fmt::format("\"{}\"", example) : fmt::format("\"{}\" and {} more", example, count - 1);
    }
};

}  // namespace

void DeliveryChecks::check_routes(const std::string& tenant) {
    if (const std::string error = view_.routing_error(tenant); !error.empty()) {
        scanned_.push_back({.tenant = tenant,
                            .subject = "routing",
                            .sentence = "The routing configuration is not in effect: " + error});
        return;
    }
    const RoutingPtr routing = view_.routing(tenant);
    // A receiver that is listed with only a name discards alarms on purpose, unless the name has referred to a real one.
    const std::string bound_key = "bound|" + tenant;
    const std::string bound_before = memory_.recall(bound_key);
    std::string bound;
    for (const auto& [name, line] : std::map<std::string, int>(routing->used.begin(), routing->used.end())) {
        const auto listed = routing->receivers.find(name);
        const bool is_listed = listed != routing->receivers.end();
        if (is_listed && !listed->second.methods.empty()) continue;
        const bool exists = view_.method_by_name(tenant, name) != nullptr;
        const std::string entry = '\n' + name + '\n';
        const bool is_bound = exists || bound_before.find(entry) != std::string::npos;
        if (is_listed && is_bound) bound += entry;
        const std::string skipped = is_listed ? listed->second.skipped : "";
        if (exists || (is_listed && !is_bound && skipped.empty())) continue;
        scanned_.push_back(
            {.tenant = tenant,
             .subject = name,
             .sentence = fmt::format("Alarms routed to the receiver \"{}\" are not delivered: {}.", name,
                                     skipped.empty() ? "it no longer exists or is invalid"
                                                     : "it has no usable integration (" + skipped + ")")});
    }
    memory_.keep(bound_key, bound);
}

std::set<std::string> DeliveryChecks::check_actions(const catalog::Documents& definitions) {
    std::set<std::string> with_actions;
    std::map<std::pair<std::string, std::string>, NamedCount> broken;  // by tenant and receiver ID
    for (const auto& [id, document] : definitions) {
        const auto definition = view_.definition(document->tenant, id);
        if (!definition) continue;
        std::set<std::string> actions;
        for (const auto* list :
             {&definition->alarm_actions, &definition->ok_actions, &definition->undetermined_actions})
            actions.insert(list->begin(), list->end());
        if (!actions.empty()) with_actions.insert(document->tenant);
        for (const std::string& action : actions)
            if (definition->actions_enabled && !view_.method(document->tenant, action))
                broken[{document->tenant, action}].add(definition->name);
    }
    for (const auto& [key, names] : broken)
        scanned_.push_back({.tenant = key.first,
                            .subject = key.second,
                            .sentence = fmt::format("A receiver of the alarm definition {} cannot be notified: {}.",
                                                    names.text(), view_.method_error(key.first, key.second))});
    return with_actions;
}

void DeliveryChecks::check_alarms(const std::vector<std::shared_ptr<const model::Alarm>>& alarms,
                                  const std::set<std::string>& with_actions,
                                  int64_t now_ms) {
    // By tenant and subject. Each serious built-in alarm is a subject, so that each is reported.
    std::map<std::pair<std::string, std::string>, NamedCount> unnotified;
    for (const auto& alarm : alarms) {
        if (alarm->state != model::AlarmState::alarm || !alarm->actions_enabled || alarm->acknowledged) continue;
        if (model::is_control_alert(*alarm)) continue;
        if (Fallback::covers(*alarm)) continue;  // it is sent to every receiver
        // The root route matches every alarm. Broken routes and actions have findings of their own.
        if (view_.routing(alarm->tenant)->has_route) continue;
        const auto definition = view_.definition(alarm->tenant, alarm->definition_id);
        if (definition && !definition->alarm_actions.empty()) continue;
        if (!view_.silences(alarm->tenant)->empty() &&
            !view_.silenced_by(alarm->tenant, AlarmNames(*alarm), now_ms).empty())
            continue;
        if (definition && definition->ready_made && alarm->severity >= model::Severity::high)
            unnotified[{alarm->tenant, alarm->name}].add(
                fmt::format("{}: {}", alarm->name, value_of(alarm->annotations, "summary")));
        else
            unnotified[{alarm->tenant, ""}].add(alarm->name);
    }
    for (const auto& [key, names] : unnotified) {
        const auto& [tenant, subject] = key;
        const std::vector<MethodPtr> receivers = view_.methods(tenant);
        const auto is_set_up = [&](const MethodPtr& one) { return now_ms - one->method.created_ms >= SETUP_GRACE_MS; };
        // Whoever selects receivers in some of their definitions may have left out the others on purpose.
        scanned_.push_back(
            {.check = model::HealthCheck::notified,
             .is_error =
                 (!subject.empty() || !with_actions.contains(tenant)) && std::ranges::any_of(receivers, is_set_up),
             .tenant = tenant,
             .subject = subject,
             .sentence = fmt::format(
                 "Nobody is notified of the firing alarm {}: {}.", names.text(),
                 receivers.empty() ? "no receiver is configured" : "no route or alarm definition selects a receiver")});
    }
}

std::vector<Finding> DeliveryChecks::run(const Moment& now) {
    if (now.steady_ms >= next_scan_ms_) {
        scanned_.clear();
        const auto snapshot = catalog_.snapshot();
        for (const auto routings = snapshot->documents(catalog::ROUTING); const auto& [id, document] : *routings)
            check_routes(document->tenant);
        const auto definitions = snapshot->documents(catalog::ALARM_DEFINITION);
        const auto alarms = alarms_ ? alarms_("") : std::vector<std::shared_ptr<const model::Alarm>>();
        check_alarms(alarms, check_actions(*definitions), now.wall_ms);
        next_scan_ms_ =
            now.steady_ms + static_cast<int64_t>(std::min(definitions->size() + alarms.size(), SCAN_PAUSE_MS_MAX));
    }
    std::vector<Finding> out = scanned_;
    std::set<std::pair<std::string, std::string>> reported;  // a receiver may have several integrations
    for (const auto& [tenant, method, cause] : FailingReceivers(memory_).list(view_))
        if (const std::string& name = method->method.name; reported.emplace(tenant, name).second)
            out.push_back({.check = model::HealthCheck::receivers,
                           .tenant = tenant,
                           .subject = name,
                           .sentence = fmt::format("Notifications to the receiver \"{}\" are failing: {}", name,
                                                   cause.substr(0, cause.find_last_not_of(": ") + 1))});
    return out;
}

}  // namespace belfry::notify
