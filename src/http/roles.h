#pragma once

#include "http/message.h"
#include "http/policy.h"

#include <array>
#include <string_view>

namespace belfry::http {

/// The roles that apply to one tenant, as they appear in accounts and in `Identity::roles`. They refine `Role::read` and
/// `Role::editor`, so a cluster node that does not know them never mistakes a tenant's admin for `Role::admin`.
inline constexpr std::string_view VIEWER_ROLE = "viewer";
inline constexpr std::string_view EDITOR_ROLE = "editor";
inline constexpr std::string_view TENANT_ADMIN_ROLE = "tenant-admin";
/// Beside `editor` or `tenant-admin`, it stands for any of `identity.user_roles`.
inline constexpr std::string_view MONASCA_USER_ROLE = "monasca-user";
/// The only roles that a tenant's admin may grant.
inline constexpr std::array<std::string_view, 3> TENANT_ROLES = {VIEWER_ROLE, EDITOR_ROLE, TENANT_ADMIN_ROLE};

/// It is an editor or tenant admin, and has none of the wider rights of admins and Monasca users.
[[nodiscard]] bool writes_by_tenant_role(const Identity& identity);

/// Does one of the identity's roles include the action? Scope and credential are checked by `authorise`.
[[nodiscard]] bool has_role_for(const Identity& identity, const Action& action);

}  // namespace belfry::http
