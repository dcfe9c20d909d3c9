#pragma once

#include "catalog/catalog.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::resource {

/// The set and file that a resource was applied from. It is a separate document, so the resource's own format is unchanged.
struct OwnerRecord {
    static constexpr std::string_view KIND = "resource_owner";

    std::string set;
    std::string set_tenant;  // of whoever applied it; an admin's set can span tenants
    std::string file;
    std::string fingerprint;         // of what was applied
    bool was_file_complete = false;  // it ended with a newline

    /// "document kind/tenant/document ID".
    [[nodiscard]] static std::string id_for(const catalog::Document& resource);
    [[nodiscard]] static OwnerRecord from_document(const catalog::Document& record);
    /// Ignores the record of an earlier, deleted resource with the same ID.
    [[nodiscard]] static std::optional<OwnerRecord> find(const catalog::Snapshot& snapshot,
                                                         const catalog::Document& resource);
    [[nodiscard]] catalog::Document to_document(const catalog::Document& resource) const;
};

}  // namespace belfry::resource
