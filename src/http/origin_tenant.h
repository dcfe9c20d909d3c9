#pragma once

#include "http/fetch.h"

#include <string_view>

namespace belfry::http {

/// Limits local access without a key to one tenant. Without it, a tenant's editor could point a monitor or a webhook at the
/// server's loopback address and reach every tenant.
inline constexpr std::string_view ORIGIN_TENANT_HEADER = "x-belfry-origin-tenant";

/// For a monitor or receiver that a tenant-bound caller saved. Adds the header only if a Belfry server could treat the
/// request as local.
[[nodiscard]] FetchRequest with_origin_tenant(FetchRequest request, const Url& url, std::string_view tenant);

}  // namespace belfry::http
