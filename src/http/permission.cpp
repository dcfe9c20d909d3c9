#include "http/permission.h"

#include "http/stats.h"
#include "model/labels.h"

namespace belfry::http {

bool has_credential(const Identity& identity) {
    return identity.role != Role::none && !identity.user.empty();
}

std::optional<Response> require_credential(const Request& request) {
    if (has_credential(request.identity)) return std::nullopt;
    refused_total.at({"unauthenticated"}).add();
    const bool auth_off = request.identity.role == Role::admin;  // nothing else makes an anonymous client an admin
    Response out = error_response(
        401, "unauthorized",
        auth_off ? "PxL and captured data require authentication: with auth.mode = \"off\", only the key in the data "
                   "directory's server.json is accepted"
                 : "PxL and captured data require authentication, also on loopback: log in, or send a key");
    out.set_header("WWW-Authenticate", "Bearer realm=\"belfry\"");
    return out;
}

bool sees_capture(const Identity& identity) {
    return has_credential(identity) && identity.tenant == model::DEFAULT_TENANT;
}

bool has_permission(const Identity& identity, Permission permission) {
    return (permission == Permission::exporting || sees_capture(identity)) && holds_permission(identity, permission);
}

bool holds_permission(const Identity& identity, Permission permission) {
    if (!has_credential(identity)) return false;
    const std::string_view name = PERMISSION_NAMES[static_cast<size_t>(permission)];
    return identity.role == Role::admin ||
           std::find(identity.roles.begin(), identity.roles.end(), name) != identity.roles.end();
}

}  // namespace belfry::http
