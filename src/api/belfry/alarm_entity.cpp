#include "api/belfry/alarm_entity.h"

#include "api/belfry/alarm_words.h"
#include "entity/query_matchers.h"

namespace belfry::api {

// An aggregate has no labels left, but its query still names them.
const std::string& AlarmEntities::query_of(const model::Alarm& alarm) {
    const auto [at, is_new] = queries_.try_emplace(alarm.definition_id);
    if (!is_new) return at->second;
    if (const auto found = parts_.definitions.find(alarm.tenant, alarm.definition_id); found.ok()) {
        const catalog::AlarmDefinition& definition = **found;
        if (definition.language != catalog::AlarmLanguage::monasca)
            at->second = definition.indicator.empty() ? definition.expression : "";
        else if (const auto parsed = parts_.definitions.parse(definition.language, definition.expression); parsed.ok())
            at->second = selector_of("", parsed->monasca->subs.front().dimensions);
    } else if (const auto rule = parts_.rule_of ? parts_.rule_of(alarm) : std::nullopt) {
        at->second = rule->expression;
    }
    return at->second;
}

bool AlarmEntities::has_indicator(const model::Alarm& alarm) const {
    const auto found = parts_.definitions.find(alarm.tenant, alarm.definition_id);
    return found.ok() && !(**found).indicator.empty();
}

AlarmEntities::Found AlarmEntities::of(const model::Alarm& alarm) {
    const model::EntityIdentity identity = entity::identify_result(alarm.labels, query_of(alarm));
    Found out{.entities = parts_.resolve ? parts_.resolve(alarm.tenant, identity) : identity.entities(),
              .environment = std::string(identity.environment())};
    if (out.environment.empty() && !out.entities.empty()) out.environment = out.entities.front().environment;
    return out;
}

}  // namespace belfry::api
