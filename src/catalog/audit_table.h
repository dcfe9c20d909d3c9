#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::catalog {

class Catalog;
class Database;

/// The audit log's rows in the catalog's database. They come from `Change::audit`, are ordered by ID, and are not held in
/// memory. Any thread.
class AuditTable {
  public:
    explicit AuditTable(Catalog& catalog) : catalog_(catalog) {}

    [[nodiscard]] static Status create(Database& db);
    /// `entries` is empty, or a JSON array of objects with `id` and `category`. Skips IDs that exist.
    [[nodiscard]] static Status insert(Database& db, std::string_view entries);
    /// A record of topic `definitions` that has only audit entries. Older nodes apply it without effect.
    [[nodiscard]] static std::string record_of(std::string entries);
    [[nodiscard]] static bool has_only_entries(std::string_view record);

    struct Stored {
        std::string id;
        std::string json;
    };
    struct Range {
        std::string from_id;
        std::string to_id;
        std::string category;  // "": all
    };
    /// Newest first.
    [[nodiscard]] Result<std::vector<Stored>> read(const Range& range, int64_t limit) const;
    /// The category's entry with that rank, where 1 is the newest; empty if there are fewer.
    [[nodiscard]] Result<Stored> nth_newest(const std::string& category, int64_t rank) const;
    [[nodiscard]] Status erase(const Range& range);

  private:
    Catalog& catalog_;  // outlives this
};

}  // namespace belfry::catalog
