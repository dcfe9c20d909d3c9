#pragma once

#include "http/message.h"
#include "query/context.h"

#include <optional>
#include <string_view>

namespace belfry::api {

/// The context for a query of this request. It reads the request's tenant, is canceled when the client disconnects, and reports
/// its warnings in the response. `delegated_tenant` replaces the tenant; the caller has checked that the client may read it.
[[nodiscard]] inline query::Context query_context(const http::Request& request,
                                                  const query::BudgetLimits& limits,
                                                  const Clock& clock,
                                                  std::optional<std::string_view> delegated_tenant = {}) {
    return {delegated_tenant.value_or(request.identity.tenant),
            limits,
            clock,
            {.disconnected = request.disconnected,
             .warnings = request.warnings,
             .accepts_cached = request.param("nocache").value_or("0") == "0"}};
}

/// An empty request for calling another handler on behalf of this one. Its queries get the same context.
[[nodiscard]] inline http::Request subrequest_of(const http::Request& request) {
    http::Request out;
    out.identity = request.identity;
    out.disconnected = request.disconnected;
    out.warnings = request.warnings;
    return out;
}

}  // namespace belfry::api
