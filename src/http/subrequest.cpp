#include "http/subrequest.h"

#include "http/deferred.h"
#include "http/live_body.h"

namespace belfry::http {

Response run_subrequest(const Router& router,
                        const AccessPolicy& policy,
                        const Request& caller,
                        std::string path,
                        Params query,
                        size_t body_bytes_max,
                        std::string json_body) {
    const std::string method = json_body.empty() ? "GET" : "POST";
    RouteMatch match = router.find(method, path);
    if (match.route == nullptr) return error_response(404, "not_found", "unknown path: " + path);
    Request request;
    request.route = match.route;
    request.method = method;
    request.body = std::move(json_body);
    request.path = std::move(path);
    request.path_params = std::move(match.path_params);
    request.query = std::move(query);
    request.remote_address = caller.remote_address;
    if (const auto found = caller.headers.find("x-forwarded-for"); found != caller.headers.end())
        request.headers.insert(*found);  // for the audit log
    request.listener = caller.listener;
    request.identity = caller.identity;
    request.disconnected = caller.disconnected;
    if (auto denied = authorize(request, match.route->access, policy)) return *std::move(denied);

    Response out = match.route->handler(request);
    (void)take_deferral(out, request);  // what remains is the response to a wait that has timed out
    audit_response(request, match.route->access, policy, out);
    if (out.more.target<LiveBody>() != nullptr)
        return error_response(400, "bad_data", request.path + " is an endless stream");
    if (!out.static_body.empty()) out.body = std::exchange(out.static_body, {});
    while (out.more && out.body.size() <= body_bytes_max) {
        const Result<bool> has_more = out.more(out.body);
        if (!has_more.ok()) return error_response(has_more.error());
        if (!*has_more) out.more = nullptr;
    }
    if (out.body.size() <= body_bytes_max) return out;
    return error_response(
        make_error(Code::too_large, "the response exceeds {} bytes; narrow the query", body_bytes_max));
}

}  // namespace belfry::http
