#pragma once

#include "http/message.h"
#include "http/router.h"

#include <optional>
#include <string_view>

namespace belfry::http {

// Pages of other sites may POST telemetry with an API key. A browser never adds a bearer token by itself, so such a request
// cannot be forged, provided that it gains nothing from cookies or from the address of the browser.

/// True for a POST with `Origin` and a bearer token to an ingestion route.
[[nodiscard]] bool is_browser_ingest(const Router& router, std::string_view path_prefix, const Request& request);
/// The response to a CORS preflight for such a request; nothing for any other request.
[[nodiscard]] std::optional<Response> preflight_response(const Router& router,
                                                         std::string_view path_prefix,
                                                         const Request& request);
/// Lets the page read the response.
void allow_any_origin(Response& response);

}  // namespace belfry::http
