#include "catalog/audit_table.h"

#include "base/json.h"
#include "catalog/catalog.h"

namespace belfry::catalog {
namespace {

/// Takes three parameters in either case. No entry has an empty category.
std::string_view audit_condition(const AuditTable::Range& range) {
    return range.category.empty() ? "id >= ? AND id < ? AND category <> ?" : "id >= ? AND id < ? AND category = ?";
}

}  // namespace

Status AuditTable::create(Database& db) {
    return db.execute(std::string(R"(
CREATE TABLE IF NOT EXISTS audit(id TEXT NOT NULL UNIQUE, category TEXT NOT NULL, json TEXT NOT NULL);
CREATE INDEX IF NOT EXISTS audit_by_category ON audit(category, id);
)"));
}

Status AuditTable::insert(Database& db, std::string_view entries) {
    if (entries.empty()) return {};
    const JsonView list = TRY(JsonView::parse(entries));
    Prepared statement = TRY(db.prepare("INSERT OR IGNORE INTO audit VALUES(?,?,?)"));
    for (size_t i = 0; i < list.size(); ++i) {
        const JsonView entry = list.at(i);
        const std::string id = entry.string_or("id", "");
        const std::string category = entry.string_or("category", "");
        const std::string json = entry.dump();
        TRY(statement.bind(1, id).bind(2, category).bind(3, json).run());
    }
    return {};
}

std::string AuditTable::record_of(std::string entries) {
    return encode(Change{.definition = RemoveSetting{"audit"}, .audit = std::move(entries)});
}

bool AuditTable::has_only_entries(std::string_view record) {
    const Result<Change> change = decode_change(record);
    const auto* const removal = change.ok() ? std::get_if<RemoveSetting>(&change->definition) : nullptr;
    return removal != nullptr && removal->name == "audit";
}

Result<std::vector<AuditTable::Stored>> AuditTable::read(const Range& range, int64_t limit) const {
    std::vector<Stored> out;
    const std::string sql =
        fmt::format("SELECT id, json FROM audit WHERE {} ORDER BY id DESC LIMIT ?", audit_condition(range));
    const std::vector<SqlValue> values = {range.from_id, range.to_id, range.category, limit};
    const auto add = [&](const Row& row) { out.push_back({.id = row.text(0), .json = row.text(1)}); };
    const std::lock_guard lock(catalog_.db_mutex_);
    TRY(catalog_.db_.query(sql, values, add));
    return out;
}

Result<AuditTable::Stored> AuditTable::nth_newest(const std::string& category, int64_t rank) const {
    Stored out;
    const std::vector<SqlValue> values = {category, rank - 1};
    const auto keep = [&](const Row& row) { out = {.id = row.text(0), .json = row.text(1)}; };
    const std::lock_guard lock(catalog_.db_mutex_);
    TRY(catalog_.db_.query("SELECT id, json FROM audit WHERE category = ? ORDER BY id DESC LIMIT 1 OFFSET ?", values,
                           keep));
    return out;
}

Status AuditTable::erase(const Range& range) {
    const std::lock_guard lock(catalog_.db_mutex_);
    return catalog_.db_.execute(fmt::format("DELETE FROM audit WHERE {}", audit_condition(range)),
                                {range.from_id, range.to_id, range.category});
}

}  // namespace belfry::catalog
