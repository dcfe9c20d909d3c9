#include "resource/documents.h"

#include "catalog/alarm_log.h"

namespace belfry::resource {

catalog::Document dashboard_document(const catalog::Dashboard& dashboard) {
    const catalog::DashboardHead& head = dashboard.head;
    return {std::string(DASHBOARD_DOCUMENT),
            dashboard_name(head),
            head.tenant,
            "",
            dashboard.body,
            head.created_ms,
            head.updated_ms,
            head.updated_by};
}

std::string dashboard_key(const catalog::Snapshot& snapshot, std::string_view tenant, std::string_view name) {
    const std::string scoped = fmt::format("{}/{}", tenant, name);
    const auto plain = snapshot.dashboards.find(name);
    const bool is_taken = plain != snapshot.dashboards.end() && plain->second.tenant != tenant;
    return is_taken || snapshot.dashboards.contains(scoped) ? scoped : std::string(name);
}

std::string dashboard_name(const catalog::DashboardHead& head) {
    const size_t slash = head.id.rfind('/');
    return slash == std::string::npos ? head.id : head.id.substr(slash + 1);
}

const catalog::DashboardHead* find_dashboard(const catalog::Snapshot& snapshot,
                                             std::string_view tenant,
                                             std::string_view name) {
    const auto found = snapshot.dashboards.find(dashboard_key(snapshot, tenant, name));
    return found != snapshot.dashboards.end() && found->second.tenant == tenant ? &found->second : nullptr;
}

std::string name_of(const Kind& kind, const catalog::Document& document) {
    if (kind.naming == Naming::singleton) return std::string(SINGLETON_NAME);
    return document.name.empty() ? document.id : document.name;
}

std::string tenant_of(const Kind& kind, std::string_view tenant) {
    return kind.fixed_tenant.empty() ? std::string(tenant) : kind.fixed_tenant;
}

catalog::Document new_document(const Kind& kind, const std::string& tenant, const std::string& name) {
    catalog::Document out{.kind = std::string(kind.document_kind()), .tenant = tenant};
    switch (kind.naming) {
        case Naming::named: out.id = catalog::random_uuid(); break;
        case Naming::path: out.id = tenant + "/" + name; break;
        case Naming::id: out.id = name; return out;
        case Naming::singleton: out.id = tenant; return out;
    }
    out.name = name;
    return out;
}

Lookup::Found Lookup::by_id(const Kind& kind, std::string_view tenant, std::string_view id) const {
    std::optional<catalog::Document> out;
    if (kind.document_kind() != DASHBOARD_DOCUMENT) {
        if (const auto* found = snapshot.document(kind.document_kind(), id, tenant)) out = *found;
        return out;
    }
    const catalog::DashboardHead* head = find_dashboard(snapshot, tenant, id);
    if (head == nullptr) return out;
    // The body is gone if the dashboard was deleted after the snapshot.
    const auto stored = TRY(storage.dashboard(head->id, head->version));
    out = dashboard_document({*head, stored ? stored->body : "{}"});
    return out;
}

Lookup::Found Lookup::by_name(const Kind& kind, std::string_view tenant, std::string_view name) const {
    if (const auto* found = snapshot.document_named(kind.document_kind(), name, tenant)) return std::optional(*found);
    auto out = TRY(by_id(kind, tenant, kind.naming == Naming::singleton ? tenant : name));
    if (out && name_of(kind, *out) != name) out.reset();
    return out;
}

Result<std::vector<catalog::Document>> Lookup::all(const Kind& kind, std::string_view tenant) const {
    std::vector<catalog::Document> out;
    for (const auto documents = snapshot.documents(kind.document_kind()); const auto& entry : *documents)
        if (entry.second->tenant == tenant) out.push_back(*entry.second);
    if (kind.document_kind() != DASHBOARD_DOCUMENT) return out;
    for (const auto& entry : snapshot.dashboards) {
        if (entry.second.tenant != tenant) continue;
        auto found = TRY(by_id(kind, tenant, dashboard_name(entry.second)));
        if (found) out.push_back(*std::move(found));
    }
    return out;
}

}  // namespace belfry::resource
