#pragma once

#include "api/span_filter.h"
#include "api/span_params.h"
#include "base/result.h"
#include "http/message.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::jaeger {

/// Which traces somebody looks for.
struct Search {
    std::string query;  // TraceQL
    api::RangeNs range;
    size_t depth = 100;
};
inline constexpr size_t DEPTH_MAX = 1'500;

/// The parameters of the third version.
[[nodiscard]] Result<Search> search_params(const http::Request& request, const api::IsEventKey& is_event_key = {});
/// A parameter of the third version that is a time; `ns` stays what it is when it is missing.
[[nodiscard]] Status time_param(const http::Request& request, std::string_view name, int64_t& ns);
/// TraceQueryParameters of jaeger.api_v2 and jaeger.api_v3, which are alike on the wire but for the
/// third's filter.
[[nodiscard]] Result<Search> search_message(std::string_view message, const api::IsEventKey& is_event_key = {});

/// A Timestamp or a Duration in nanoseconds; nothing when it is malformed or does not fit.
[[nodiscard]] std::optional<int64_t> ns_of_message(std::string_view message);

/// A parameter of the third version, written `query.serviceName`, `query.service_name` or without `query.`; `older` is what
/// pages before called it.
[[nodiscard]] std::string any_param(const http::Request& request,
                                    std::string_view camel_case,
                                    std::string_view older = {});
/// `{"http.method":"GET"}` of the parameter `name`.
[[nodiscard]] Status add_attributes(std::string_view text,
                                    std::string_view name,
                                    const api::IsEventKey& is_event_key,
                                    api::SpanFilter& filter);

}  // namespace belfry::jaeger
