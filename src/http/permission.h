#pragma once

#include "http/route_table.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace belfry::http {

/// What a PxL script may do beyond reading telemetry. A user holds a permission as a role of that name, and a key by a grant;
/// both appear in `Identity::roles`.
enum class Permission : uint8_t { payloads, tracing, exporting };

/// In the order of `Permission`.
inline constexpr std::array<std::string_view, 3> PERMISSION_NAMES = {"pxl-payloads", "pxl-trace", "pxl-export"};

/// The request carries a valid key, token or session. Neither a loopback address nor `auth.mode = "off"` counts.
[[nodiscard]] bool has_credential(const Identity& identity);
/// The 401 response for a request without a credential, on a route that needs one even on loopback.
[[nodiscard]] std::optional<Response> require_credential(const Request& request);

/// The same rows, but each rejects a request without a credential.
template <typename Parts>
[[nodiscard]] RouteTable<Parts> with_required_credential(RouteTable<Parts> rows) {
    for (RouteRow<Parts>& row : rows)
        row.handler = [inner = row.handler](const Parts& parts, const Request& request) -> Result<Response> {
            if (auto rejected = require_credential(request)) return *std::move(rejected);
            return inner(parts, request);
        };
    return rows;
}

/// Captured rows and their process metadata belong to the default tenant.
[[nodiscard]] bool sees_capture(const Identity& identity);
/// Admins hold every permission. It applies to the agents of their own tenant.
[[nodiscard]] bool holds_permission(const Identity& identity, Permission permission);
/// The same for the server itself, whose captured data belongs to the default tenant.
[[nodiscard]] bool has_permission(const Identity& identity, Permission permission);

}  // namespace belfry::http
