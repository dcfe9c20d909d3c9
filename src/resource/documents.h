#pragma once

#include "resource/kind.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {

/// Dashboards have their own records and version history. The registry treats each as a document of this kind.
inline constexpr std::string_view DASHBOARD_DOCUMENT = "dashboard";
[[nodiscard]] catalog::Document dashboard_document(const catalog::Dashboard& dashboard);
/// Names are unique per tenant, but the catalog's IDs are global: the ID is "tenant/name" if another tenant had the name first.
[[nodiscard]] std::string dashboard_key(const catalog::Snapshot& snapshot,
                                        std::string_view tenant,
                                        std::string_view name);
[[nodiscard]] std::string dashboard_name(const catalog::DashboardHead& head);
/// Null if there is none. Valid until the snapshot changes.
[[nodiscard]] const catalog::DashboardHead* find_dashboard(const catalog::Snapshot& snapshot,
                                                           std::string_view tenant,
                                                           std::string_view name);

[[nodiscard]] std::string name_of(const Kind& kind, const catalog::Document& document);
/// The tenant in which a request for `tenant` finds the kind's resources.
[[nodiscard]] std::string tenant_of(const Kind& kind, std::string_view tenant);
/// With its ID, but without JSON.
[[nodiscard]] catalog::Document new_document(const Kind& kind, const std::string& tenant, const std::string& name);

/// Finds resources in one snapshot. Both references outlive this.
struct Lookup {
    const catalog::Catalog& storage;
    const catalog::Snapshot& snapshot;

    using Found = Result<std::optional<catalog::Document>>;
    [[nodiscard]] Found by_id(const Kind& kind, std::string_view tenant, std::string_view id) const;
    [[nodiscard]] Found by_name(const Kind& kind, std::string_view tenant, std::string_view name) const;
    [[nodiscard]] Result<std::vector<catalog::Document>> all(const Kind& kind, std::string_view tenant) const;
};

}  // namespace belfry::resource
