#include "api/belfry/kinds.h"
#include "resource/documents.h"

namespace belfry::api {

resource::Kind dashboard_kind() {
    resource::Kind kind{.name = resource::DASHBOARD_DOCUMENT,
                        .help = "A dashboard. Its name is the ID in its URL.",
                        .write = "dashboards.write",
                        .naming = resource::Naming::id};
    kind.fields = {{.name = "dashboard",
                    .type = resource::Type::object,
                    .help = "The dashboard, as its page exports it, or a Grafana JSON model.",
                    .required = true}};
    kind.build = [](resource::Draft& draft) -> Status {
        if (!catalog::is_dashboard_id(draft.document.id))
            return make_error(Code::invalid, "name must have 1 to 64 letters, digits, _ and -");
        draft.document.json = draft.spec.get("dashboard").dump();
        return {};
    };
    kind.show = [](const catalog::Document& document) {
        return resource::with_fields({}, {{"dashboard", document.json}});
    };
    return kind;
}

}  // namespace belfry::api
