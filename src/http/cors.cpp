#include "http/cors.h"

#include "base/ascii.h"

namespace belfry::http {
namespace {

bool ingests(const Router& router, std::string_view path_prefix, const Request& request) {
    if (request.header("origin").empty()) return false;
    const Route* route = router.find("POST", path_prefix, request.path).route;
    return route != nullptr && route->access == Access::ingest;
}

}  // namespace

bool is_browser_ingest(const Router& router, std::string_view path_prefix, const Request& request) {
    constexpr std::string_view BEARER = "bearer ";
    return request.method == "POST" &&
           equals_ignoring_case(request.header("authorization").substr(0, BEARER.size()), BEARER) &&
           ingests(router, path_prefix, request);
}

std::optional<Response> preflight_response(const Router& router, std::string_view path_prefix, const Request& request) {
    if (request.method != "OPTIONS" || request.header("access-control-request-method") != "POST" ||
        !ingests(router, path_prefix, request))
        return std::nullopt;
    Response out = empty_response(204);
    allow_any_origin(out);
    out.set_header("Access-Control-Allow-Methods", "POST");
    out.set_header("Access-Control-Allow-Headers", "Authorization, *");  // the wildcard does not cover Authorization
    out.set_header("Access-Control-Max-Age", "7200");
    return out;
}

void allow_any_origin(Response& response) {
    response.set_header("Access-Control-Allow-Origin", "*");
    response.set_header("Access-Control-Expose-Headers", "Retry-After");
}

}  // namespace belfry::http
