#include "uptime/cron.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/time.h"
#include "uptime/split.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace belfry::uptime {
namespace {

constexpr int64_t DAY_MINUTES = 1'440;
constexpr int64_t SEARCH_MINUTES = DAY_MINUTES * 366 * 41;  // February 29 can take 40 years to return to a weekday

constexpr std::string_view MONTH_NAMES[] = {"january", "february", "march",     "april",   "may",      "june",
                                            "july",    "august",   "september", "october", "november", "december"};
constexpr std::string_view WEEKDAY_NAMES[] = {"sunday",   "monday", "tuesday", "wednesday",
                                              "thursday", "friday", "saturday"};
constexpr std::pair<std::string_view, std::string_view> CRON_MACROS[] = {
    {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"}, {"@weekly", "0 0 * * 0"},
    {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@hourly", "0 * * * *"}};

struct CronField {
    std::string_view name;
    uint64_t min = 0;
    uint64_t max = 0;
    std::span<const std::string_view> names = {};
    bool max_is_min = false;  // Sunday is both 0 and 7
};

Result<uint64_t> parse_cron_value(std::string_view text, const CronField& field) {
    for (size_t i = 0; i < field.names.size(); ++i)
        if (text.size() >= 3 && field.names[i].starts_with(text)) return field.min + i;
    const uint64_t value = parse_uint(text).value_or(UINT64_MAX);
    if (value >= field.min && value <= field.max) return value;
    return make_error(Code::invalid, "the {} must be from {} to {}, not '{}'", field.name, field.min, field.max, text);
}

/// `*`, `5` or `1-5`, each with an optional `/STEP`.
Result<uint64_t> parse_cron_range(std::string_view text, const CronField& field) {
    const std::string_view range = text.substr(0, text.find('/'));
    const bool has_step = range.size() < text.size();
    const uint64_t step = has_step ? parse_uint(text.substr(range.size() + 1)).value_or(0) : 1;
    if (step == 0 || step > UINT32_MAX)
        return make_error(Code::invalid, "the step in '{}' must be a positive number", text);
    uint64_t first = field.min;
    uint64_t last = field.max_is_min ? field.max - 1 : field.max;
    if (range != "*") {
        const size_t dash = range.find('-');
        first = TRY(parse_cron_value(range.substr(0, dash), field));
        if (dash != std::string_view::npos)
            last = TRY(parse_cron_value(range.substr(dash + 1), field));
        else if (!has_step)
            last = first;
    }
    if (field.max_is_min && last == field.min && first > last) last = field.max;
    if (first > last) return make_error(Code::invalid, "the range '{}' ends before it begins", text);
    uint64_t bits = 0;
    for (uint64_t value = first; value <= last; value += step)
        bits |= uint64_t{1} << (field.max_is_min && value == field.max ? field.min : value);
    return bits;
}

Result<uint64_t> parse_cron_field(std::string_view text, const CronField& field) {
    uint64_t bits = 0;
    for (const std::string_view range : split_at(text, ","))
        bits |= TRY(parse_cron_range(range, field));
    if (bits == 0) return make_error(Code::invalid, "the {} is empty", field.name);
    return bits;
}

bool has_bit(uint64_t bits, int64_t value) {
    return (bits >> value & 1U) != 0;
}

}  // namespace

Result<CronSchedule> CronSchedule::parse(std::string_view text, std::shared_ptr<const TimeZone> zone) {
    std::string plain = lower(trim_blanks(plain_blanks(text)));
    std::replace(plain.begin(), plain.end(), '?', '*');
    for (const auto& [macro, expansion] : CRON_MACROS)
        if (plain == macro) plain = expansion;
    const std::vector<std::string_view> fields = split_at(plain, " \t");
    if (fields.size() != 5)
        return make_error(
            Code::invalid,
            "expected five fields (minute, hour, day of month, month, day of week), or a macro such as @daily");
    CronSchedule out;
    out.minutes_ = TRY(parse_cron_field(fields[0], {"minute", 0, 59}));
    out.hours_ = TRY(parse_cron_field(fields[1], {"hour", 0, 23}));
    out.days_ = TRY(parse_cron_field(fields[2], {"day of month", 1, 31}));
    out.months_ = TRY(parse_cron_field(fields[3], {"month", 1, 12, MONTH_NAMES}));
    out.weekdays_ = TRY(parse_cron_field(fields[4], {"day of week", 0, 7, WEEKDAY_NAMES, true}));
    out.is_fixed_time_ = !fields[0].starts_with('*') && !fields[1].starts_with('*');
    out.either_day_matches_ = !fields[2].starts_with('*') && !fields[4].starts_with('*');
    if (out.next_after(0) == NEVER_MS)
        return make_error(Code::invalid, "it never runs, because that date does not exist");
    out.zone_ = std::move(zone);
    return out;
}

int64_t CronSchedule::offset_at(int64_t minute) const {
    return zone_ ? zone_->offset_s(minute * 60) / 60 : 0;
}

int64_t CronSchedule::minutes_to_skip(int64_t local) const {
    const DateTime at = date_time_at(local * 60'000);
    const int64_t minute_of_day = at.hour * 60 + at.minute;
    const bool day = has_bit(days_, at.day);
    const bool weekday = has_bit(weekdays_, ((local - minute_of_day) / DAY_MINUTES + 4) % 7);  // day 0 was a Thursday
    if (!has_bit(months_, at.month) || !(either_day_matches_ ? day || weekday : day && weekday))
        return DAY_MINUTES - minute_of_day;
    if (!has_bit(hours_, at.hour)) return 60 - at.minute;
    return has_bit(minutes_, at.minute) ? 0 : 1;
}

bool CronSchedule::is_repeated(int64_t minute) const {
    const int64_t earlier = offset_at(minute - DAY_MINUTES);
    const int64_t set_back = earlier - offset_at(minute);
    return set_back > 0 && offset_at(minute - set_back) == earlier;
}

int64_t CronSchedule::next_after(int64_t time_ms) const {
    const int64_t first = time_ms / 60'000 + 1;
    for (int64_t minute = first; minute < first + SEARCH_MINUTES;) {
        const int64_t offset = offset_at(minute);
        for (int64_t skipped = offset_at(minute - 1); is_fixed_time_ && skipped < offset; ++skipped)
            if (minutes_to_skip(minute + skipped) == 0) return minute * 60'000;
        int64_t step = minutes_to_skip(minute + offset);
        if (step == 0 && !(is_fixed_time_ && is_repeated(minute))) return minute * 60'000;
        // The search must visit the first minute of each new offset.
        while (step > 1 && offset_at(minute + step) != offset)
            step /= 2;
        minute += std::max<int64_t>(step, 1);
    }
    return NEVER_MS;
}

}  // namespace belfry::uptime
