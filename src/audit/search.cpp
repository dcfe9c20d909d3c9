#include "audit/search.h"

#include "audit/entry.h"
#include "base/ascii.h"
#include "base/json.h"
#include "catalog/document_json.h"

#include <algorithm>

namespace belfry::audit {
namespace {

constexpr int64_t ROWS_PER_READ = 500;  // each read blocks changes to the catalog

bool contains_words(std::string_view text, std::string_view words) {
    while (!words.empty()) {
        const std::string_view word = words.substr(0, words.find(' '));
        if (text.find(word) == std::string_view::npos) return false;
        words.remove_prefix(std::min(word.size() + 1, words.size()));
    }
    return true;
}

std::string searchable_text(const JsonView& entry) {
    std::string out;
    for (const char* field : {"user", "key_name", "via", "address", "forwarded_for", "action", "target", "detail"})
        out += entry.string_or(field, "") + ' ';
    const JsonView changes = entry.get("changes");
    for (size_t i = 0; i < changes.size(); ++i)
        for (const char* field : {"field", "before", "after"})
            out += changes.at(i).string_or(field, "") + ' ';
    return lower(out);
}

bool passes_filter(const JsonView& entry, const Filter& filter) {
    if (!filter.user.empty() && !equals_ignoring_case(entry.string_or("user", ""), filter.user)) return false;
    if (!filter.tenant.empty() && std::ranges::count(catalog::read_texts(entry.get("tenants")), filter.tenant) == 0)
        return false;
    return filter.text.empty() || contains_words(searchable_text(entry), lower(filter.text));
}

std::string with_only_tenant(const JsonView& entry, const std::string& tenant) {
    JsonWriter json;
    json.begin_object().key("tenants").begin_array().string(tenant).end_array();
    for (const std::string& key : entry.keys())
        if (key != "tenants") json.key(key).raw(entry.get(key).dump());
    return json.end_object().take();
}

}  // namespace

Result<Page> search(const catalog::AuditTable& table, const AuditConfig& config, const Filter& filter) {
    Page page;
    const auto oldest_denial = TRY(table.nth_newest("denial", config.denials_max));
    if (!oldest_denial.id.empty())
        page.denials_since_ms = TRY(JsonView::parse(oldest_denial.json)).int_or("time_ms", 0);
    catalog::AuditTable::Range range{id_prefix(filter.from_ms), id_prefix(filter.to_ms), filter.category};
    if (!filter.cursor.empty()) range.to_id = std::min(range.to_id, filter.cursor);
    std::string last_id;
    for (;;) {
        const auto rows = TRY(table.read(range, ROWS_PER_READ));
        if (rows.empty()) return page;
        for (const auto& row : rows) {
            const JsonView entry = TRY(JsonView::parse(row.json));
            if (!passes_filter(entry, filter)) continue;
            if (page.entries.size() == filter.limit) {
                page.next_cursor = last_id;
                return page;
            }
            page.entries.push_back(filter.tenant.empty() ? row.json : with_only_tenant(entry, filter.tenant));
            last_id = row.id;
        }
        range.to_id = rows.back().id;
    }
}

Status enforce_retention(catalog::AuditTable& table, const AuditConfig& config, int64_t now_ms) {
    TRY(table.erase({.to_id = id_prefix(now_ms - config.retention_ms)}));
    const auto oldest_denial = TRY(table.nth_newest("denial", config.denials_max));
    return table.erase({.to_id = oldest_denial.id, .category = "denial"});
}

}  // namespace belfry::audit
