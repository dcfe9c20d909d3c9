#include "api/belfry/service_queries.h"

#include "model/service_metrics.h"
#include "query/literal.h"

#include <fmt/format.h>

namespace belfry::api {

std::string matcher_for(std::string_view label, std::string_view value) {
    std::string out = fmt::format("{}=", label);
    query::append_quoted(out, value);
    return out;
}

std::vector<std::string> matchers_for(std::string_view label, const std::set<std::string>& values) {
    constexpr size_t PATTERN_BYTES = 4'000;
    constexpr std::string_view SPECIAL = R"(\.+*?()|[]{}^$)";
    std::vector<std::string> patterns;
    for (const std::string& value : values) {
        if (patterns.empty() || patterns.back().size() > PATTERN_BYTES)
            patterns.emplace_back();
        else
            patterns.back() += '|';
        for (const char c : value)
            patterns.back().append(SPECIAL.find(c) == SPECIAL.npos ? 0 : 1, '\\').push_back(c);
    }
    std::vector<std::string> out;
    for (const std::string& pattern : patterns)
        query::append_quoted(out.emplace_back(fmt::format("{}=~", label)), pattern);
    return out;
}

std::string latency_rollup_query(std::string_view matchers, model::TimeRange range) {
    constexpr std::string_view SUM = "sum by (service, service_namespace, environment)";
    const model::LatencyRollup& minute = model::MINUTE_ROLLUP;
    const model::LatencyRollup& quarter = model::QUARTER_ROLLUP;
    const auto whole_windows = [&](const model::LatencyRollup& rollup, int64_t to_ms) {
        const int64_t step_ms = rollup.window_ms;
        return model::TimeRange{(range.from_ms + step_ms - 1) / step_ms * step_ms, to_ms / step_ms * step_ms};
    };
    std::string parts;
    const auto add = [&](const model::LatencyRollup& rollup, model::TimeRange part) {
        if (part.from_ms >= part.to_ms) return;
        parts += fmt::format(R"({}label_replace({} (sum_over_time({}{{{}}}[{}ms] @ {})), "part", "{}", "", ""))",
                             parts.empty() ? "" : " or ", SUM, rollup.metric, matchers, part.to_ms - part.from_ms,
                             part.to_ms / 1'000, part.to_ms);
    };
    const model::TimeRange minutes = whole_windows(minute, range.to_ms);
    // A window that has only just ended may not be written yet.
    const model::TimeRange quarters = whole_windows(quarter, range.to_ms - minute.window_ms);
    if (quarters.from_ms < quarters.to_ms) {
        add(minute, {minutes.from_ms, quarters.from_ms});
        add(quarter, quarters);
        add(minute, {quarters.to_ms, minutes.to_ms});
    } else {
        add(minute, minutes);
    }
    return parts.empty() ? parts : fmt::format("{} ({})", SUM, parts);
}

}  // namespace belfry::api
