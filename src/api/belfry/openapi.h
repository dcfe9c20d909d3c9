#pragma once

#include "base/result.h"
#include "http/fwd.h"

#include <string>

namespace belfry::api {

/// The OpenAPI 3.1 description of the routes that src/api/schema describes, each with its policy. Built on every call, so
/// that an idle server holds nothing for it.
[[nodiscard]] Result<std::string> openapi_document(const http::Router& router);

}  // namespace belfry::api
