#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::audit {

enum class Category : uint8_t { login, change, denial, capture };
inline constexpr std::array<std::string_view, 4> CATEGORY_NAMES = {"login", "change", "denial", "capture"};

/// Who acted, and from where.
struct Actor {
    std::string user;           // "" if not authenticated
    std::string via;            // session, key, token, password, link, oidc, kafka or server
    std::string address;        // the peer of the connection
    std::string forwarded_for;  // X-Forwarded-For, which the client can choose
    std::string key_name;       // set by the log; `user` has only the ID of an API key
};

/// One changed field. A value is absent if it is empty.
struct FieldChange {
    std::string field;
    std::string before;
    std::string after;
};

/// One entry of the audit log. It must contain no secret.
struct Entry {
    Category category = Category::change;
    Actor actor;
    std::vector<std::string> tenants;  // whose admins can read it, besides the server's
    std::string action;                // login, create, update, delete, or the action of a route
    std::string target;                // "dashboard Checkout", "POST /api/v1/belfry/keys"
    std::string detail;
    std::vector<FieldChange> changes;
    uint64_t count = 1;   // occurrences since `time_ms`, within one minute
    int64_t time_ms = 0;  // set by the log
    std::string id;       // likewise; sorts by time
};

/// A JSON array, as it is stored and served. Long text is truncated with an ellipsis.
[[nodiscard]] std::string encode_entries(std::span<const Entry> entries);
/// What the IDs of that millisecond start with.
[[nodiscard]] std::string id_prefix(int64_t time_ms);

}  // namespace belfry::audit
