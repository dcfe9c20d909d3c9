#include "notify/time_interval.h"

#include "base/ascii.h"
#include "base/number.h"

#include <ctime>

namespace belfry::notify {
namespace {

using Range = TimeInterval::Range;
constexpr std::array<std::string_view, 7> WEEKDAYS = {"sunday",   "monday", "tuesday", "wednesday",
                                                      "thursday", "friday", "saturday"};
constexpr std::array<std::string_view, 12> MONTHS = {"january",   "february", "march",    "april",
                                                     "may",       "june",     "july",     "august",
                                                     "september", "october",  "november", "december"};

Error at_line(const YamlNode& node, std::string_view what) {
    return make_error(Code::invalid, "line {}: {}", node.line(), what);
}

template <size_t N>
std::optional<int> word(const std::array<std::string_view, N>& words, std::string_view text, int first) {
    for (size_t i = 0; i < N; ++i)
        if (words[i] == text) return static_cast<int>(i) + first;
    return std::nullopt;
}

using Read = std::optional<int> (*)(std::string_view);
std::optional<int> number(std::string_view text) {
    const auto value = parse_int(text);
    if (!value || *value < -100'000 || *value > 100'000) return std::nullopt;
    return static_cast<int>(*value);
}
std::optional<int> weekday(std::string_view text) {
    return word(WEEKDAYS, text, 0);
}
std::optional<int> month(std::string_view text) {
    if (const auto name = word(MONTHS, text, 1)) return name;
    const auto value = number(text);
    return value && *value >= 1 && *value <= 12 ? value : std::nullopt;
}
std::optional<int> day(std::string_view text) {
    const auto value = number(text);
    return value && *value != 0 && *value >= -31 && *value <= 31 ? value : std::nullopt;
}
std::optional<int> clock_minute(std::string_view text) {
    const size_t colon = text.find(':');
    if (colon == std::string_view::npos || text.size() - colon != 3) return std::nullopt;
    const auto hour = parse_uint(text.substr(0, colon)), minute = parse_uint(text.substr(colon + 1));
    if (!hour || !minute || *minute > 59 || *hour > 24 || (*hour == 24 && *minute > 0)) return std::nullopt;
    return static_cast<int>(*hour * 60 + *minute);
}

/// A list of `a` and `a:b`.
Result<std::vector<Range>> ranges(const YamlNode& node, Read read, std::string_view what) {
    if (!node.is_sequence()) return at_line(node, fmt::format("{} must be a list", what));
    std::vector<Range> out;
    for (size_t i = 0; i < node.size(); ++i) {
        const YamlNode& item = node.at(i);
        const std::string text = lower(item.text());
        const size_t colon = text.find(':');
        const auto from = read(trim_blanks(std::string_view(text).substr(0, colon)));
        const auto to = colon == std::string::npos ? from : read(trim_blanks(std::string_view(text).substr(colon + 1)));
        const bool mixed = from && to && (*from < 0) == (*to < 0) && *from > *to;
        if (!item.is_scalar() || !from || !to || mixed)
            return at_line(item, fmt::format("invalid value or range for {}: {}", what, item.text()));
        out.push_back({*from, *to});
    }
    return out;
}

Result<std::vector<Range>> times(const YamlNode& node) {
    if (!node.is_sequence()) return at_line(node, "times must be a list");
    std::vector<Range> out;
    for (size_t i = 0; i < node.size(); ++i) {
        const YamlNode& item = node.at(i);
        for (const auto& [key, value] : item.items())
            if (key.text() != "start_time" && key.text() != "end_time")
                return at_line(key, "unknown key " + key.text() + " in times");
        const YamlNode *start = item.find("start_time"), *end = item.find("end_time");
        if (!start || !end) return at_line(item, "a time needs start_time and end_time");
        const auto from = clock_minute(start->text()), to = clock_minute(end->text());
        if (!from || !to || *from >= *to)
            return at_line(item, "times must look like 09:00 and 17:30, with the start before the end");
        out.push_back({*from, *to});
    }
    return out;
}

bool in_any(const std::vector<Range>& list, int value) {
    return list.empty() ||
           std::any_of(list.begin(), list.end(), [&](const Range& r) { return value >= r.from && value <= r.to; });
}

}  // namespace

bool TimeInterval::holds(int64_t now_ms) const {
    const int64_t unix_s = now_ms / 1000;
    const auto local = static_cast<std::time_t>(unix_s + (zone ? zone->offset_s(unix_s) : 0));
    std::tm t{};
    ::gmtime_r(&local, &t);
    const int year = t.tm_year + 1900, minute = t.tm_hour * 60 + t.tm_min;
    const bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
    constexpr std::array<int, 12> DAYS = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    const int last_day = DAYS[static_cast<size_t>(t.tm_mon)] + (leap && t.tm_mon == 1 ? 1 : 0);
    const bool in_time = times.empty() || std::any_of(times.begin(), times.end(), [&](const Range& r) {
                             return minute >= r.from && minute < r.to;
                         });
    const bool in_days =
        days_of_month.empty() || std::any_of(days_of_month.begin(), days_of_month.end(), [&](const Range& r) {
            const int from = r.from < 0 ? last_day + 1 + r.from : r.from;
            const int to = r.to < 0 ? last_day + 1 + r.to : std::min(r.to, last_day);
            return t.tm_mday >= from && t.tm_mday <= to;
        });
    return in_time && in_days && in_any(weekdays, t.tm_wday) && in_any(months, t.tm_mon + 1) && in_any(years, year);
}

Result<TimeInterval> parse_time_interval(const YamlNode& node) {
    if (!node.is_map()) return at_line(node, "a time interval must be a map");
    TimeInterval out;
    for (const auto& [key, value] : node.items()) {
        const std::string& name = key.text();
        if (name == "times")
            out.times = TRY(times(value));
        else if (name == "weekdays")
            out.weekdays = TRY(ranges(value, weekday, "weekdays"));
        else if (name == "days_of_month")
            out.days_of_month = TRY(ranges(value, day, "days_of_month"));
        else if (name == "months")
            out.months = TRY(ranges(value, month, "months"));
        else if (name == "years")
            out.years = TRY(ranges(value, number, "years"));
        else if (name == "location") {
            auto zone = TimeZone::find(value.text());
            if (!zone.ok()) return at_line(value, zone.error().message);
            out.zone = *std::move(zone);
        } else {
            return at_line(key, "unknown key " + name + " in a time interval");
        }
    }
    return out;
}

}  // namespace belfry::notify
