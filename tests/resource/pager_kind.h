#pragma once

#include "resource/kind.h"

namespace belfry::tests {

inline resource::Kind pager_team_kind() {
    return {.name = "team", .help = "A team.", .write = "alarms.write", .per_tenant_max = 20};
}

inline resource::Kind pager_kind() {
    using resource::Type;
    resource::Kind kind{.name = "pager", .help = "A pager.", .write = "alarms.write"};
    kind.fields = {
        {.name = "url", .help = "Its gateway.", .required = true},
        {.name = "pin", .help = "Its credential.", .secret = true, .sent_to = {"url"}},
        {.name = "repeat_ms", .type = Type::duration, .help = "The repeat interval.", .fallback = "60000", .min = 1000},
        {.name = "teams", .type = Type::strings, .help = "Who carries it.", .reference = "team", .stores_id = true},
    };
    kind.build = [](resource::Draft& draft) -> Status {
        if (draft.spec.string_or("url", "").starts_with("https:")) return {};
        return make_error(Code::invalid, "url must use TLS");
    };
    return kind;
}

}  // namespace belfry::tests
