#include "uptime/monitor_names.h"

#include "base/url_secrets.h"
#include "fleet/json_fields.h"
#include "uptime/monitor.h"

#include <algorithm>
#include <set>
#include <utility>

namespace belfry::uptime {
namespace {

constexpr std::string_view MONITOR_RESOURCE = "uptime_monitor";

/// One apply, because a referenced monitor cannot be renamed alone.
Status rename_monitor(const resource::Service& resources, const catalog::Document& monitor, const std::string& name) {
    const http::Identity author{.role = http::Role::admin,
                                .user = "belfry",
                                .tenant = monitor.tenant,
                                .tenant_bound = resource::json_view(monitor.json).bool_or("restricted", false)};
    const std::string new_name = resource::json_string(name);
    const auto monitors = TRY(resources.kind(MONITOR_RESOURCE));
    const JsonView exported = resource::json_view(TRY(resources.get(*monitors, monitor.name, author)).json);
    resource::ApplyRequest request;
    request.resources.push_back(
        {resource::with_fields(exported, {{"name", new_name}, {"renamed_from", resource::json_string(monitor.name)}})});
    for (const auto& kind : resources.kinds()) {
        const auto field = std::ranges::find(kind->fields, MONITOR_RESOURCE, &resource::Field::reference);
        if (field == kind->fields.end()) continue;
        for (const resource::Exported& other : TRY(resources.list(*kind, author)))
            if (const JsonView json = resource::json_view(other.json); json.string_or(field->name, "") == monitor.name)
                request.resources.push_back({resource::with_fields(json, {{std::string(field->name), new_name}})});
    }
    const resource::ApplyResult result = resources.apply(request, author);
    if (result.errors.empty()) return {};
    return Error(result.errors.front().code, hide_quoted_secrets(result.errors.front().message, monitor.name));
}

}  // namespace

std::string masked_monitor_name(std::string_view name) {
    std::string out;
    while (!name.empty()) {
        const std::string_view word = name.substr(0, std::min(name.find(' '), name.size() - 1) + 1);
        const std::string_view text = word.substr(0, word.find(' '));
        // Without a scheme, only `?name=` tells a URL from a question.
        const bool has_query = text.find('=', std::min(text.find('?'), text.size())) != text.npos;
        out.append(has_query ? masked_url(text) : hide_url_secrets(text)).append(word.substr(text.size()));
        name.remove_prefix(word.size());
    }
    return out;
}

Status mask_stored_monitor_names(const resource::Service& resources, const catalog::Snapshot& catalog) {
    Status out;
    std::set<std::pair<std::string, std::string>> assigned;  // tenant and name
    for (const auto all = catalog.documents(Monitor::KIND); const auto& entry : *all) {
        const catalog::Document& monitor = *entry.second;
        std::string name = masked_monitor_name(monitor.name);
        if (name == monitor.name) continue;
        if (name.size() > fleet::NAME_BYTES_MAX || !assigned.emplace(monitor.tenant, name).second ||
            catalog.document_named(Monitor::KIND, name, monitor.tenant) != nullptr)
            name = name.size() + monitor.id.size() < fleet::NAME_BYTES_MAX ? fmt::format("{} {}", name, monitor.id)
                                                                           : monitor.id;
        if (Status renamed = rename_monitor(resources, monitor, name); out.ok())
            out = std::move(renamed).context("monitor {}", monitor.id);
    }
    return out;
}

}  // namespace belfry::uptime
