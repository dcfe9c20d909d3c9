#include "http/permission.h"

#include <doctest/doctest.h>

namespace belfry::http {
namespace {

std::string granted_to(const Identity& identity) {
    std::string out = sees_capture(identity) ? "capture" : "";
    for (const Permission permission : {Permission::payloads, Permission::tracing, Permission::exporting})
        if (has_permission(identity, permission))
            out.append(" ").append(PERMISSION_NAMES[static_cast<size_t>(permission)]);
    return out;
}

TEST_CASE("captured data needs a credential of the default tenant, and each permission its own role") {
    CHECK(granted_to({.loopback = true}).empty());
    CHECK(granted_to({.role = Role::admin, .loopback = true}).empty());  // auth.mode = "off"
    CHECK(granted_to({.user = "ann", .roles = {"pxl-payloads"}}).empty());
    CHECK(granted_to({.role = Role::read, .user = "ann"}) == "capture");
    CHECK(granted_to({.role = Role::editor, .user = "ann"}) == "capture");
    CHECK(granted_to({.role = Role::read, .user = "ann", .roles = {"pxl-trace"}}) == "capture pxl-trace");
    CHECK(granted_to({.role = Role::admin, .user = "root"}) == "capture pxl-payloads pxl-trace pxl-export");
    CHECK(granted_to({.role = Role::admin, .user = "root", .tenant = "shop"}) == " pxl-export");
    CHECK(granted_to({.role = Role::read, .user = "ann", .tenant = "shop", .roles = {"pxl-payloads"}}).empty());
}

}  // namespace
}  // namespace belfry::http
