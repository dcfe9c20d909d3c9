#include "audit/routes.h"

#include "audit/search.h"
#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "http/access.h"
#include "http/route_table.h"

#include <algorithm>

namespace belfry::audit {
namespace {

constexpr int64_t PAGE_MAX = 1'000;

Result<int64_t> integer_param(const http::Request& request, std::string_view name, int64_t fallback) {
    const auto text = request.param(name);
    if (!text) return fallback;
    const auto value = parse_int(*text);
    if (!value) return make_error(Code::invalid, "{} must be an integer", name);
    return *value;
}

Result<Filter> read_filter(const http::Request& request) {
    Filter filter{.tenant = request.param("tenant").value_or(""),
                  .category = lower(request.param("category").value_or("")),
                  .user = request.param("user").value_or(""),
                  .text = request.param("q").value_or(""),
                  .cursor = request.param("cursor").value_or("")};
    if (!filter.category.empty() && std::ranges::count(CATEGORY_NAMES, filter.category) == 0)
        return make_error(Code::invalid, "category must be login, change, denial or capture");
    filter.from_ms = TRY(integer_param(request, "from_ms", filter.from_ms));
    filter.to_ms = TRY(integer_param(request, "to_ms", filter.to_ms));
    const int64_t limit = TRY(integer_param(request, "limit", static_cast<int64_t>(filter.limit)));
    if (limit < 1 || limit > PAGE_MAX) return make_error(Code::invalid, "limit must be 1 to {}", PAGE_MAX);
    filter.limit = static_cast<size_t>(limit);
    return filter;
}

Result<http::Response> search_audit_log(const AuditParts& parts, const http::Request& request) {
    Filter filter = TRY(read_filter(request));
    if (!http::may(request.identity, "users.manage")) {
        if (!filter.tenant.empty() && filter.tenant != request.identity.tenant)
            return http::error_response(403, "forbidden", "a tenant's admin can read only that tenant's audit log");
        filter.tenant = request.identity.tenant;
    }
    const Status flushed = parts.log.flush();
    const Page page = TRY(search(parts.table, parts.config, filter));
    JsonWriter json;
    json.begin_object().key("entries").begin_array();
    for (const std::string& entry : page.entries)
        json.raw(entry);
    json.end_array().field("retention_ms", parts.config.retention_ms).field("has_unwritten", !flushed.ok());
    if (!page.next_cursor.empty()) json.field("next_cursor", page.next_cursor);
    if (page.denials_since_ms != 0) json.field("denials_since_ms", page.denials_since_ms);
    return http::json_response(json.end_object().take());
}

}  // namespace

void add_audit_routes(http::Router& router, const AuditParts& parts) {
    const http::RouteTable<AuditParts> rows = {
        {"GET", "/api/v1/belfry/audit", "audit.read", search_audit_log, {.placement = http::Placement::any_node}},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::audit
