#include "api/belfry/alarm_entity.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::api {

model::Dimensions entity_matchers(std::string_view query) {
    std::map<std::string, std::string> found;
    for (size_t open = query.find('"'); open != std::string_view::npos; open = query.find('"')) {
        size_t close = open + 1;
        while (close < query.size() && query[close] != '"')
            close += query[close] == '\\' ? 2 : 1;
        if (close >= query.size()) break;
        std::string_view name = trim_blanks(query.substr(0, open));
        const std::string_view value = query.substr(open + 1, close - open - 1);
        query.remove_prefix(close + 1);
        if (!name.ends_with('=') || value.find('\\') != std::string_view::npos) continue;
        name = trim_blanks(name.substr(0, name.size() - 1));
        name.remove_prefix(name.find_last_of("{(,|& \n\t") + 1);
        if (!model::entity_field_of(name)) continue;
        if (const auto at = found.emplace(name, value).first; at->second != value) at->second.clear();
    }
    std::erase_if(found, [](const auto& pair) { return pair.second.empty(); });
    return {found.begin(), found.end()};
}

// An aggregate has no labels left, but its query still names them.
const model::Dimensions& AlarmEntities::matchers_of(const model::Alarm& alarm) {
    const auto [at, is_new] = matchers_.try_emplace(alarm.definition_id);
    if (!is_new) return at->second;
    if (const auto found = parts_.definitions.find(alarm.tenant, alarm.definition_id); found.ok()) {
        const catalog::AlarmDefinition& definition = **found;
        if (definition.language != catalog::AlarmLanguage::monasca)
            at->second = entity_matchers(definition.expression);
        else if (const auto parsed = parts_.definitions.parse(definition.language, definition.expression); parsed.ok())
            at->second = parsed->monasca->subs.front().dimensions;
    } else if (const auto rule = parts_.rule_of ? parts_.rule_of(alarm) : std::nullopt) {
        at->second = entity_matchers(rule->expression);
    }
    return at->second;
}

AlarmEntities::Found AlarmEntities::of(const model::Alarm& alarm) {
    model::EntityIdentity identity = model::identify_pairs(alarm.labels);
    for (const auto& [name, value] : matchers_of(alarm))
        if (const auto field = model::entity_field_of(name); field && identity.get(*field).empty())
            identity.add(name, value);
    Found out{.entities = parts_.resolve ? parts_.resolve(alarm.tenant, identity) : identity.entities(),
              .environment = std::string(identity.environment())};
    if (out.environment.empty() && !out.entities.empty()) out.environment = out.entities.front().environment;
    return out;
}

}  // namespace belfry::api
