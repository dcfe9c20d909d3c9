#include "http/permission.h"

#include "http/access.h"
#include "model/labels.h"

namespace belfry::http {

bool has_credential(const Identity& identity) {
    return identity.role != Role::none && !identity.user.empty();
}

std::optional<Response> require_credential(const Request& request) {
    if (has_credential(request.identity)) return std::nullopt;
    return authorize(request, "pxl.read");
}

bool sees_capture(const Identity& identity) {
    return has_credential(identity) && identity.tenant == model::DEFAULT_TENANT;
}

bool has_permission(const Identity& identity, Permission permission) {
    return (permission == Permission::exporting || sees_capture(identity)) && holds_permission(identity, permission);
}

bool holds_permission(const Identity& identity, Permission permission) {
    constexpr std::array<std::string_view, 3> ACTIONS = {"pxl.payloads", "pxl.trace", "pxl.export"};
    return may(identity, ACTIONS[static_cast<size_t>(permission)]);
}

}  // namespace belfry::http
