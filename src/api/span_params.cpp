#include "api/span_params.h"

#include "api/prometheus/params.h"
#include "base/number.h"

namespace belfry::api {

int64_t ns_of(int64_t ms) {
    constexpr int64_t NS_PER_MS = 1'000'000;
    int64_t out = 0;
    if (__builtin_mul_overflow(ms, NS_PER_MS, &out)) return ms < 0 ? INT64_MIN : INT64_MAX;
    return out;
}

Result<RangeNs> range_ns_params(const http::Request& request) {
    const model::TimeRange range = TRY(range_params(request));
    return RangeNs{ns_of(range.from_ms), ns_of(range.to_ms)};
}

Result<size_t> limit_up_to(const http::Request& request, size_t fallback, size_t most, std::string_view name) {
    const std::string text = request.param(name).value_or("");
    if (text.empty()) return fallback;
    const auto value = parse_uint(text);
    if (!value || *value == 0 || *value > most)
        return make_error(Code::invalid, "{} must be from 1 to {}, not {}", name, most, text);
    return static_cast<size_t>(*value);
}

}  // namespace belfry::api
