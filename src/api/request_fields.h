#pragma once

#include "base/warnings.h"
#include "http/router.h"

#include <string_view>

namespace belfry::api {

/// Puts the warnings about ignored parts of a request into the response of Belfry's own API.
[[nodiscard]] http::Response with_field_warnings(http::Response response, Warnings& warnings);
void warn_of_unknown_field(std::string_view name, Warnings& warnings);

/// Guards the routes of Belfry's own API that create or change something. A field that the handler would ignore is rejected
/// if it concerns access, such as a tenant or an expiry, and is a warning otherwise.
void check_request_fields(http::Router& router);

}  // namespace belfry::api
