#include "events/definition_changes.h"

#include "catalog/scrape_job.h"

#include <algorithm>
#include <utility>

namespace belfry::events {
namespace {

constexpr std::pair<std::string_view, std::string_view> EDITED_KINDS[] = {
    {catalog::ALARM_DEFINITION, "Alarm definition"}, {"slo", "SLO"}, {catalog::SCRAPE_JOB, "Scrape job"}};

/// Its name is empty if the document names none.
model::EntityRef service_of_definition(const catalog::Document& document) {
    if (document.kind == catalog::SCRAPE_JOB) return {.name = document.name};
    const Result<JsonView> json = JsonView::parse(document.json);
    if (!json.ok()) return {};
    if (json->has("entity")) return read_entity_ref(json->get("entity"));
    const JsonView fields = json->has("service") ? *json : json->get("labels");
    return {.name = fields.string_or(model::ENTITY_SERVICE_LABEL, ""),
            .name_space = fields.string_or(model::ENTITY_NAMESPACE_LABEL, fields.string_or("namespace", "")),
            .environment = fields.string_or(model::ENTITY_ENVIRONMENT_LABEL, "")};
}

}  // namespace

std::vector<Event> definition_changes(const catalog::Snapshot& before, const catalog::Snapshot& after) {
    std::vector<Event> out;
    for (const auto& edited : EDITED_KINDS) {
        after.documents(edited.first)
            ->changes_since(*before.documents(edited.first), [&](const std::string& id, const auto* was,
                                                                 const auto* is) {
                if (was == nullptr || is == nullptr || (*was)->json == (*is)->json) return;
                const catalog::Document& document = **is;
                const model::EntityRef service = service_of_definition(document);
                if (service.name.empty() || document.updated_by == "belfry") return;
                out.push_back({.id = stable_id(document.tenant, service, fmt::format("{} {}", id, document.updated_ms)),
                               .tenant = document.tenant,
                               .time_ms = document.updated_ms,
                               .kind = EventKind::config,
                               .entities = {service},
                               .title = fmt::format("{} \"{}\" was changed", edited.second, document.name),
                               .author = document.updated_by});
            });
    }
    return out;
}

bool is_definition_change(const Event& event) {
    return event.kind == EventKind::config && std::ranges::any_of(EDITED_KINDS, [&](const auto& edited) {
               return event.title.starts_with(fmt::format("{} \"", edited.second));
           });
}

}  // namespace belfry::events
