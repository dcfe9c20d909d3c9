#include "forward/server_check.h"

#include "base/json.h"
#include "forward/verdict.h"
#include "http/server_header.h"

namespace belfry::forward {
namespace {

bool has_server_header(const http::FetchResponse& response) {
    return !response.header(http::SERVER_HEADER).empty();
}

/// What every release's ingestion routes respond with.
bool has_belfry_form(const http::FetchResponse& response) {
    if (response.header("x-content-type-options").empty()) return false;
    const std::string_view type = response.header("content-type");
    if (type.starts_with("application/x-protobuf")) return true;  // OTLP
    return response.status / 100 == 2 ? response.status == 204 : type.starts_with("application/json");
}

}  // namespace

bool ServerCheck::is_foreign(const http::FetchRequest& request,
                             const http::FetchResponse& response,
                             const Exchange& exchange) {
    const bool is_success = response.status / 100 == 2;
    // A 403 eventually discards the data of a forbidden tenant.
    const bool settles =
        is_success || response.status == 403 || judge(response.status, response.body) != Verdict::again;
    if (!settles || has_server_header(response)) {
        lacks_header_ = false;
        return false;
    }
    // Only successes are frequent enough to reuse the last handshake.
    lacks_header_ =
        has_belfry_form(response) && ((is_success && lacks_header_) || server_lacks_header(request, exchange));
    return !lacks_header_;
}

bool ServerCheck::server_lacks_header(const http::FetchRequest& request, const Exchange& exchange) const {
    http::FetchRequest handshake = request;
    handshake.target = handshake_target_;
    handshake.body = {};
    std::erase_if(handshake.headers,
                  [](const auto& header) { return header.first != "Authorization" && header.first != "X-Auth-Token"; });
    const Result<http::FetchResponse> response = exchange(handshake);
    if (!response.ok() || has_server_header(*response)) return false;
    // The server has no uplink route, or a proxy hides it.
    if (response->status == 401 || response->status == 403 || response->status == 404 || response->status == 405)
        return true;
    const Result<JsonView> json = JsonView::parse(response->body);
    return response->status == 200 && json.ok() && json->has("uplink");
}

}  // namespace belfry::forward
