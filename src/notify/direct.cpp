#include "notify/direct.h"

#include "catalog/alarm_log.h"
#include "notify/catalog_view.h"
#include "notify/net_line.h"
#include "notify/sender.h"

#include <map>

namespace belfry::notify {
namespace {

struct DirectTarget {
    MethodPtr method;
    std::shared_ptr<const GroupFacts> group;  // null for an action
};

std::map<std::string, DirectTarget> direct_targets(CatalogView& view, const model::Alarm& alarm, int64_t now_ms) {
    std::map<std::string, DirectTarget> out;
    const AlarmNames names(alarm);
    const auto definition = view.definition(alarm.tenant, alarm.definition_id);
    if (!alarm.actions_enabled || (definition && !definition->actions_enabled)) return out;
    if (!view.silenced_by(alarm.tenant, names, now_ms).empty()) return out;
    if (definition)
        for (const std::string& id : actions_of(*definition, alarm.state))
            if (MethodPtr method = view.method(alarm.tenant, id))
                out.emplace(id, DirectTarget{std::move(method), nullptr});
    const RoutingPtr routing = view.routing(alarm.tenant);
    for (const Route* route : routing->find(names)) {
        if (!routing->muted_by(*route, now_ms).empty()) continue;
        // The key is this alarm's own, so that its resolution cannot close the incident of a whole group.
        const auto group = std::make_shared<const GroupFacts>(
            GroupFacts{.key = fmt::format("{}:{{alarm_id=\"{}\"}}", route->id, alarm.id),
                       .labels = group_labels(*route, names),
                       .route_labels = route->labels});
        for (const MethodPtr& method : view.receiver(alarm.tenant, route->receiver).value_or(std::vector<MethodPtr>()))
            if (is_firing(alarm) || method->sends_resolved())
                out.emplace(method->method.id, DirectTarget{method, group});
    }
    return out;
}

}  // namespace

DirectResult send_directly(const DirectParts& parts, const model::AlarmEvent& event) {
    const auto networks = Networks::make(parts.config.allow_networks, parts.config.deny_networks);
    if (!networks.ok()) return {.error = networks.error().message};
    NetLine network(parts.clock, *networks, parts.cancel_fd);
    CatalogView view(parts.catalog, parts.config);
    LastingMemory memory;
    Notice notice{.key = event.id.empty() ? catalog::random_uuid() : event.id,
                  .events = {std::make_shared<const model::AlarmEvent>(event)},
                  .group = nullptr,
                  .repeat = false,
                  .at_ms = parts.clock.now_ms()};
    DirectResult out;
    for (const auto& [id, target] : direct_targets(view, event.alarm, notice.at_ms)) {
        Method method = *target.method;
        method.timeout_ms = std::min(method.timeout_ms, parts.config.test_timeout_ms);
        method.mail_server.test_timeout_ms = parts.config.test_timeout_ms;
        notice.group = target.group;
        const Outcome outcome = tell({.line = parts.line != nullptr ? *parts.line : network,
                                      .clock = parts.clock,
                                      .method = method,
                                      .notice = notice,
                                      .config = parts.config,
                                      .external_url = parts.public_url,
                                      .lasting = memory});
        ++out.attempted;
        out.delivered |= outcome.ok;
        if (!outcome.ok)
            out.error += fmt::format("{}{}: {}", out.error.empty() ? "" : "; ", method.method.name, outcome.detail);
    }
    return out;
}

}  // namespace belfry::notify
