#pragma once

#include "audit/audit_config.h"
#include "catalog/audit_table.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::audit {

/// An empty field matches everything.
struct Filter {
    std::string tenant;  // also hides the other tenants of an entry
    std::string category;
    std::string user;
    std::string text;  // words that must all occur, in any letter case
    int64_t from_ms = 0;
    int64_t to_ms = INT64_MAX;
    std::string cursor;
    size_t limit = 100;
};

struct Page {
    std::vector<std::string> entries;  // JSON, newest first
    std::string next_cursor;           // "" on the last page
    int64_t denials_since_ms = 0;      // nonzero once audit.denials_max is reached
};

[[nodiscard]] Result<Page> search(const catalog::AuditTable& table, const AuditConfig& config, const Filter& filter);

/// Applies audit.retention and audit.denials_max to this node's copy. Writes nothing if nothing has expired.
[[nodiscard]] Status enforce_retention(catalog::AuditTable& table, const AuditConfig& config, int64_t now_ms);

}  // namespace belfry::audit
