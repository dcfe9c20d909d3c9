#pragma once

#include "http/router.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::api {

/// Makes every route that reads telemetry report the warnings of its queries (api/query_context.h). After all routes are added.
void add_query_warnings(http::Router& router);

/// Puts warnings into a `Warning` header, and into the body where the route's API has a field for them.
void put_warnings(const http::Route& route, const std::vector<std::string>& warnings, http::Response& response);
/// The same for a route with default options.
void put_warnings(std::string_view pattern, const std::vector<std::string>& warnings, http::Response& response);
/// Only the header.
void put_warning_header(const std::vector<std::string>& warnings, http::Response& response);

}  // namespace belfry::api
