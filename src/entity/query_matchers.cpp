#include "entity/query_matchers.h"

#include "base/ascii.h"
#include "model/kubernetes_identity.h"

namespace belfry::entity {

void add_query_matchers(std::string_view query, model::EntityIdentity& identity) {
    const model::EntityIdentity labeled = identity;
    while (!query.empty()) {
        const size_t open = query.find_first_of("\"'`");
        if (open == query.npos) return;
        size_t close = open + 1;
        while (close < query.size() && query[close] != query[open])
            close += query[close] == '\\' && query[open] != '`' ? 2U : 1U;
        if (close >= query.size()) return;
        std::string_view name = trim_blanks(query.substr(0, open));
        const std::string_view value = query.substr(open + 1, close - open - 1);
        query.remove_prefix(close + 1);
        if (!name.ends_with('=') || value.find('\\') != value.npos) continue;
        name = trim_blanks(name.substr(0, name.size() - 1));
        name.remove_prefix(name.find_last_of("{,|&( \t\n") + 1);
        if (name.starts_with('.')) name.remove_prefix(1);
        if (const auto field = model::entity_field_of(name); field && labeled.get(*field).empty())
            identity.add(name, value);
    }
}

model::EntityIdentity identify_result(std::span<const std::pair<std::string, std::string>> labels,
                                      std::string_view query) {
    using Field = model::EntityField;
    model::EntityIdentity identity = model::identify_pairs(labels);
    add_query_matchers(query, identity);
    // A query can also join object state to another sender's series, whose labels then apply.
    const auto names_exporter = [&](Field field) {
        return identity.get(field).find("kube-state-metrics") != query.npos;
    };
    std::string_view metric;
    if (const size_t at = query.find("kube_");
        at == 0 || (at != query.npos && (names_exporter(Field::job) || names_exporter(Field::service))))
        metric = query.substr(at, query.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at) - at);
    std::vector<model::Label> all;
    for (const auto& [name, value] : labels) {
        if (name == model::METRIC_NAME) metric = value;
        all.push_back({name, value});
    }
    if (!model::is_object_state_metric(metric)) return identity;
    for (size_t i = 0; i < model::ENTITY_FIELD_COUNT; ++i)
        all.push_back(identity.source(static_cast<Field>(i)));
    return model::identify_object(metric, all);
}

}  // namespace belfry::entity
