#include "app/components/alarm_pages.h"

#include "api/belfry/alarm_routes.h"
#include "entity/index.h"

namespace belfry::app {
namespace {

std::vector<api::NotifiedFacts> notified(notify::Engine& engine, const api::NotifiedQuery& query) {
    std::vector<api::NotifiedFacts> out;
    const auto rows = engine.deliveries({.tenant = query.tenant,
                                         .alarm_id = query.alarm_id,
                                         .method_id = {},
                                         .transition_id = {},
                                         .status = {},
                                         .limit = query.limit});
    if (!rows.ok()) return out;  // the alarm is told without them
    for (const notify::DeliveryRow& row : *rows)
        out.push_back({.transition_id = row.transition_id,
                       .method = row.method,
                       .type = row.type,
                       .at_ms = row.at_ms,
                       .status = row.status,
                       .detail = row.detail});
    return out;
}

api::PendingRules pending_alerts_of(const RuleComponent& rules, std::string_view tenant) {
    api::PendingRules out;
    rules.visit_pending(tenant, [&out](model::Alarm record, int64_t for_ms, const std::string& covered_by) {
        api::PendingRule& entry = out[record.id];
        entry.pending.since_ms = record.state_updated_ms;
        entry.pending.until_ms = record.state_updated_ms + for_ms;
        entry.pending.covered_by = covered_by;
        entry.record = std::make_shared<const model::Alarm>(std::move(record));
    });
    return out;
}

}  // namespace

void AlarmPagesComponent::add_routes(http::Router& router) {
    const auto value_now = [this](const model::Alarm& alarm) -> std::optional<double> {
        if (alarm.source == model::AlarmSource::threshold) return uses_.threshold.engine().current_value(alarm.id);
        if (alarm.source != model::AlarmSource::query) return std::nullopt;
        return uses_.query_alarms.book().value(alarm.definition_id, alarm.id);
    };
    const auto sub_alarms_now = [this](const model::Alarm& alarm) {
        if (alarm.source != model::AlarmSource::threshold) return std::string();
        return uses_.threshold.engine().sub_alarms_json(alarm.id).value_or("");
    };
    const auto pending_of = [this](const model::Alarm& alarm) -> std::optional<api::Pending> {
        if (alarm.source != model::AlarmSource::query) return std::nullopt;
        const auto view = uses_.query_alarms.book().view(alarm.definition_id);
        if (!view) return std::nullopt;
        const auto found = view->pending_since_ms.find(alarm.id);
        if (found == view->pending_since_ms.end()) return std::nullopt;
        const auto cause = view->covered_by.find(alarm.id);
        return api::Pending{.since_ms = found->second,
                            .until_ms = found->second + view->definition->for_ms,
                            .covered_by = cause == view->covered_by.end() ? "" : cause->second};
    };
    const auto error_of = [this](std::string_view definition_id) {
        const auto view = uses_.query_alarms.book().view(definition_id);
        return view ? view->last_error : std::string();
    };
    api::add_alarm_routes(
        router,
        {.clock = shared_.clock,
         .store = uses_.alarms.store(),
         .catalog = uses_.catalog.catalog(),
         .desk = uses_.alarms.desk(),
         .definitions = uses_.alarms.definitions(),
         .engine = uses_.queries.engine(),
         .limits = shared_.config.query,
         .traces = &uses_.traces.source(),
         .lines = &uses_.queries.lines(),
         .value_now = value_now,
         .sub_alarms_now = sub_alarms_now,
         .notified = [this](const api::NotifiedQuery& query) { return notified(uses_.notifications.engine(), query); },
         .rule_of = [this](const model::Alarm& alarm) { return uses_.rules.definition_of(alarm); },
         .pending_of = pending_of,
         .error_of = error_of,
         .resolve = std::bind_front(&entity::Index::resolve, &uses_.entities.index()),
         .refresh_texts = [this](model::Alarm& alarm) { uses_.query_alarms.book().refresh_texts(alarm); },
         .pending_rules = [this](std::string_view tenant) { return pending_alerts_of(uses_.rules, tenant); }});
}

}  // namespace belfry::app
