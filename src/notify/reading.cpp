#include "notify/reading.h"

#include "base/number.h"
#include "notify/notice.h"
#include "notify/unit.h"

#include <cmath>

namespace belfry::notify {
namespace {

constexpr std::pair<std::string_view, std::string_view> COMPARISON_WORDS[] = {
    {" > ", "above"},    {" >= ", "at least"}, {" < ", "below"},
    {" <= ", "at most"}, {" == ", "equal to"}, {" != ", "other than"}};

struct Evaluation {
    std::string unit = {};
    std::string_view comparison = {};  // contains " > 5"; empty if there is no single threshold
};

std::string_view text_after(std::string_view text, std::string_view marker) {
    const size_t at = text.find(marker);
    return at == std::string_view::npos ? std::string_view() : text.substr(at + marker.size());
}

/// "max(cpu.user_perc{host=a}) > 90.0 with the values: [95.0]"
Evaluation monasca_evaluation(std::string_view subs) {
    constexpr std::string_view VALUES = " with the values";
    if (subs.find(VALUES) != subs.rfind(VALUES)) return {};  // the value may belong to any of them
    const std::string_view metric = text_after(subs, "(");
    return {.unit = subs.starts_with("count(") ? "" : unit_of_metric(metric.substr(0, metric.find_first_of("{,)"))),
            .comparison = text_after(subs, ")")};
}

std::optional<Evaluation> evaluation_of(std::string_view reason) {
    if (const std::string_view subs = text_after(reason, " for the sub-alarms: "); !subs.empty())
        return monasca_evaluation(subs);
    if (reason.starts_with("No data ")) return Evaluation{};
    if (reason.starts_with("The expression ")) return Evaluation{.unit = unit_of_query(text_after(reason, ": "))};
    // "QUERY is 0.16, > 0.05 for 5m"
    const size_t verb = reason.rfind(" is ");
    if (verb == std::string_view::npos || reason.find_first_of("<>=", verb) == std::string_view::npos)
        return std::nullopt;
    return Evaluation{.unit = unit_of_query(reason.substr(0, verb)), .comparison = reason.substr(verb)};
}

}  // namespace

std::optional<Reading> reading_of(const model::Alarm& alarm) {
    const auto evaluation = alarm.source == model::AlarmSource::outside ? std::nullopt : evaluation_of(alarm.reason);
    if (!evaluation) return std::nullopt;
    std::string_view unit = value_of(alarm.annotations, "unit");
    if (unit.empty()) unit = evaluation->unit;
    Reading out;
    if (!alarm.value || std::isnan(*alarm.value) || unit == "none") return out;
    // A burn-rate alarm's thresholds are inside its query, and its summary states the value.
    if (value_of(alarm.annotations, "unit") == "ratio" && !value_of(alarm.labels, "slo").empty()) return out;
    out.value = format_in_unit(*alarm.value, unit);
    for (const auto& [symbol, words] : COMPARISON_WORDS) {
        const std::string_view rest = text_after(evaluation->comparison, symbol);
        if (const auto threshold = parse_double(rest.substr(0, rest.find_first_of(" ,"))))
            out.threshold = fmt::format("{} {}", words, format_in_unit(*threshold, unit));
    }
    return out;
}

}  // namespace belfry::notify
