#pragma once

#include "http/message.h"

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

/// Captured rows and their process metadata belong to the default tenant.
[[nodiscard]] bool sees_capture(const Identity& identity);
/// Admins have every permission. Those that concern captured data apply only in the default tenant.
[[nodiscard]] bool has_permission(const Identity& identity, Permission permission);

}  // namespace belfry::http
