#include "entity/query_matchers.h"

#include "base/ascii.h"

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

}  // namespace belfry::entity
