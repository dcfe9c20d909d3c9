#include "http/origin_tenant.h"

#include "base/ascii.h"
#include "http/host_policy.h"

#include <algorithm>

namespace belfry::http {

FetchRequest with_origin_tenant(FetchRequest request, const Url& url, std::string_view tenant) {
    const auto is_host = [](const auto& header) { return equals_ignoring_case(header.first, "host"); };
    if (names_loopback(url.authority()) || std::ranges::any_of(request.headers, is_host))
        request.headers.emplace(request.headers.begin(), ORIGIN_TENANT_HEADER, tenant);
    return request;
}

}  // namespace belfry::http
