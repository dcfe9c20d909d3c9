#include "api/loki/log_params.h"

#include "api/prometheus/params.h"
#include "base/ascii.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "query/logql/parser.h"

namespace belfry::loki {
namespace {

constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr size_t SECONDS_DIGITS = 10;

/// `1790000000.123456789` and `2026-12-24T10:00:00.123456789Z`, whose last digits others round away.
std::optional<int64_t> parse_with_fraction(std::string_view text) {
    constexpr size_t NS_DIGITS = 9;
    const size_t point = text.find('.');
    if (point == std::string_view::npos || text[0] == '-') return std::nullopt;
    const size_t end = std::min(text.find_first_not_of("0123456789", point + 1), text.size());
    std::string fraction(text.substr(point + 1, end - point - 1));
    fraction.resize(NS_DIGITS, '0');
    const int64_t ns = parse_int(fraction).value_or(0);
    const std::string whole = std::string(text.substr(0, point)).append(text.substr(end));
    if (const auto seconds = parse_int(whole); seconds && whole.size() <= SECONDS_DIGITS)
        return *seconds * SECOND_NS + ns;
    const auto ms = parse_rfc3339_ms(whole);
    return ms && std::abs(*ms) < INT64_MAX / MS_NS - 1'000 ? std::optional(*ms * MS_NS + ns) : std::nullopt;
}

Result<int64_t> time_param(const http::Request& request, std::string_view name, int64_t fallback_ns) {
    const std::string text = request.param(name).value_or("");
    if (text.empty()) return fallback_ns;
    return parse_time_ns(text).context("could not parse '{}' parameter", name);
}

}  // namespace

Result<int64_t> parse_time_ns(std::string_view text) {
    if (const auto whole = parse_int(text)) return text.size() <= SECONDS_DIGITS ? *whole * SECOND_NS : *whole;
    if (const auto precise = parse_with_fraction(text)) return *precise;
    constexpr int64_t MS_MAX = INT64_MAX / MS_NS;
    const int64_t ms = TRY(api::parse_time_ms(text));
    if (ms > MS_MAX || ms < -MS_MAX) return make_error(Code::invalid, "timestamp {} is out of range", text);
    return ms * MS_NS;
}

Result<int64_t> length_of(const http::Request& request, std::string_view name) {
    const std::string text = request.param(name).value_or("");
    if (text.empty()) return 0;
    const int64_t ms = TRY(api::parse_length_ms(text).context("could not parse '{}' parameter", name));
    if (ms < 0 || ms > INT64_MAX / MS_NS) return make_error(Code::invalid, "'{}' is not a valid duration", name);
    return ms * MS_NS;
}

Result<RangeNs> range_of(const http::Request& request, const Clock& clock, int64_t since_ns) {
    RangeNs out;
    const int64_t now_ns = clock.now_ns();
    out.to_ns = TRY(time_param(request, "end", now_ns));
    if (const int64_t wanted_ns = TRY(length_of(request, "since")); wanted_ns > 0) since_ns = wanted_ns;
    out.from_ns = TRY(time_param(request, "start", std::min(out.to_ns, now_ns) - since_ns));
    if (out.to_ns < out.from_ns)
        return make_error(Code::invalid, "end timestamp must not be before or equal to start time");
    return out;
}

Result<query::Grid> grid_of(const http::Request& request, const RangeNs& range) {
    constexpr int64_t TIMES = 250;
    const int64_t start_ms = range.from_ns / MS_NS;
    const int64_t end_ms = range.to_ns / MS_NS;
    int64_t step_ms = std::max<int64_t>((end_ms - start_ms) / TIMES / 1'000 * 1'000, 1'000);
    if (const std::string step = request.param("step").value_or(""); !step.empty())
        step_ms = TRY(api::parse_length_ms(step).context("could not parse 'step' parameter"));
    return query::grid_of({start_ms, end_ms, step_ms});
}

Result<uint64_t> limit_of(const http::Request& request, uint64_t fallback, uint64_t most) {
    const std::string text = request.param("limit").value_or("");
    if (text.empty()) return fallback;
    const auto limit = parse_uint(text);
    if (!limit || *limit == 0) return make_error(Code::invalid, "limit must be a positive value");
    if (*limit > most)
        return make_error(Code::invalid, "max entries limit per query exceeded, limit > max_entries_limit ({} > {})",
                          *limit, most);
    return *limit;
}

Result<model::LogOrder> order_of(const http::Request& request) {
    const std::string text = request.param("direction").value_or("");
    if (text.empty() || equals_ignoring_case(text, "backward")) return model::LogOrder::newest_first;
    if (equals_ignoring_case(text, "forward")) return model::LogOrder::oldest_first;
    return make_error(Code::invalid, "invalid direction '{}', expected one of backward, forward", text);
}

Result<model::Matchers> selector_of(const http::Request& request) {
    const std::string text = request.param("query").value_or("");
    if (text.empty()) return model::Matchers();
    return logql::parse_selector(text);
}

}  // namespace belfry::loki
