#pragma once

#include "alarm/desk/definitions.h"
#include "alarm/desk/desk.h"
#include "base/clock.h"
#include "base/counter.h"
#include "catalog/alarm_store.h"
#include "catalog/catalog.h"
#include "http/router.h"
#include "model/entity.h"
#include "query/budget.h"
#include "query/log_source.h"
#include "query/promql/engine.h"
#include "query/trace_source.h"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::api {

/// A message about an alarm to one method.
struct NotifiedFacts {
    std::string transition_id;
    std::string method;  // its name
    std::string type;
    int64_t at_ms = 0;
    std::string status;  // sent, failed, pending, silenced
    std::string detail;
};

struct NotifiedQuery {
    std::string tenant;
    std::string alarm_id;
    size_t limit = 0;
};

/// The condition of an alarm holds, but its `for` period has not passed yet.
struct Pending {
    int64_t since_ms = 0;
    int64_t until_ms = 0;         // it fires at the first evaluation from then on
    std::string covered_by = {};  // the ID of the alarm that reports its cause
};

/// A pending alert of a rule file. Its alarm is stored only once it has fired.
struct PendingRule {
    alarm::AlarmPtr record;
    Pending pending;
};
using PendingRules = std::map<std::string, PendingRule>;  // by alarm ID

/// What the resources of alarms stand on; all outlive the router.
struct AlarmApiParts {
    Clock& clock;
    const catalog::AlarmStore& store;
    const catalog::Catalog& catalog;
    alarm::Desk& desk;
    alarm::Definitions& definitions;
    const promql::Engine& engine;  // previews
    query::BudgetLimits limits;
    const query::TraceSource* traces = nullptr;  // previews of expressions in TraceQL
    const query::LogSource* lines = nullptr;     // and in LogQL
    /// The value that decides an alarm, as it is now; may be empty, and so may what follows.
    std::function<std::optional<double>(const model::Alarm&)> value_now;
    std::function<std::string(const model::Alarm&)> sub_alarms_now;            // JSON, "" when unknown
    std::function<std::vector<NotifiedFacts>(const NotifiedQuery&)> notified;  // newest first
    /// The rule of a rule file that decides an alarm, written as a definition.
    std::function<std::optional<catalog::AlarmDefinition>(const model::Alarm&)> rule_of;
    std::function<std::optional<Pending>(const model::Alarm&)> pending_of = {};
    /// Why the last evaluation of a definition failed; "" if it did not.
    std::function<std::string(std::string_view definition_id)> error_of = [](std::string_view) { return ""; };
    /// The entities of some labels, with what the entity index adds.
    std::function<std::vector<model::EntityRef>(const std::string& tenant, const model::EntityIdentity&)> resolve = {};
    /// Gives a firing alarm the texts of its last evaluation.
    std::function<void(model::Alarm&)> refresh_texts = {};
    std::function<PendingRules(std::string_view tenant)> pending_rules = [](std::string_view) {
        return PendingRules();
    };

    [[nodiscard]] std::optional<Pending> pending(const model::Alarm& alarm) const {
        return pending_of && alarm.state != model::AlarmState::alarm ? pending_of(alarm) : std::nullopt;
    }
};

/// /api/v1/belfry/alarms and /api/v1/belfry/alarm-definitions.
void add_alarm_routes(http::Router& router, const AlarmApiParts& parts);

// One file each.
[[nodiscard]] http::Response list_alarm_indicators(const AlarmApiParts& parts, const http::Request& request);
void add_alarm_list_routes(http::Router& router, const AlarmApiParts& parts);
void add_alarm_strip_routes(http::Router& router, const AlarmApiParts& parts);
void add_alarm_detail_routes(http::Router& router, const AlarmApiParts& parts);
void add_alarm_change_routes(http::Router& router, const AlarmApiParts& parts);
void add_alarm_definition_routes(http::Router& router, const AlarmApiParts& parts);
void add_alarm_check_routes(http::Router& router, const AlarmApiParts& parts);

}  // namespace belfry::api
