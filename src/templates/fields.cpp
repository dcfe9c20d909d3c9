#include "templates/fields.h"

#include "base/number.h"
#include "templates/format.h"

namespace belfry::templates {
namespace {

constexpr int64_t SECOND = 1'000'000'000;

/// A whole number of nanoseconds: a duration, or a constant as the language would take it for one (8e9).
std::optional<int64_t> nanoseconds_of(const Value& value) {
    if (value.duration()) return value.duration()->ns;
    if (value.integer()) return *value.integer();
    const double* number = value.number();
    if (number && std::fabs(*number) < 9.2e18 && std::trunc(*number) == *number) return static_cast<int64_t>(*number);
    return std::nullopt;
}

// Nothing when there is no such method.
std::optional<Value> time_part(const Time& t, std::string_view name) {
    const int64_t seconds = t.ns / SECOND - (t.ns % SECOND < 0 ? 1 : 0);
    if (name == "Unix") return Value(t.ns == Time::ZERO ? -62'135'596'800 : seconds);
    if (name == "UnixMilli") return Value(t.ns / 1'000'000);
    if (name == "UnixNano") return Value(t.ns);
    if (name == "IsZero") return Value(t.ns == Time::ZERO);
    if (name == "UTC") return Value(Time{t.ns, nullptr});
    if (name == "Local") {
        const auto zone = TimeZone::find("Local");
        return Value(Time{t.ns, zone.ok() ? *zone : nullptr});
    }
    if (name == "String") return Value(to_text(Value(t)));
    if (name == "Month" || name == "Weekday") return Value(format_time(t, name == "Month" ? "January" : "Monday"));
    static constexpr std::pair<std::string_view, std::string_view> NUMBERS[] = {
        {"Year", "2006"}, {"YearDay", "002"}, {"Day", "2"}, {"Hour", "15"}, {"Minute", "4"}, {"Second", "5"}};
    for (const auto& [part, layout] : NUMBERS)
        if (name == part) return Value(parse_int(format_time(t, layout)).value_or(0));
    if (name == "Nanosecond") return Value(t.ns == Time::ZERO ? 0 : t.ns - seconds * SECOND);
    return std::nullopt;
}

std::optional<Value> time_method(const Time& t, std::string_view name, std::span<const Value> arguments) {
    if (arguments.empty()) return time_part(t, name);
    if (name == "AddDate" && arguments.size() == 3 && t.ns != Time::ZERO) {
        namespace chrono = std::chrono;
        for (const Value& value : arguments)
            if (!value.integer() || std::abs(*value.integer()) > 100'000) return std::nullopt;
        const auto days = chrono::floor<chrono::days>(chrono::sys_time<chrono::nanoseconds>(chrono::nanoseconds(t.ns)));
        const chrono::year_month_day date(days);
        const auto month = chrono::year_month(date.year(), date.month()) + chrono::years(*arguments[0].integer()) +
                           chrono::months(*arguments[1].integer());
        const auto moved = chrono::sys_days(month / 1) - days +
                           chrono::days(static_cast<unsigned>(date.day()) - 1 + *arguments[2].integer());
        return Value(Time{t.ns + moved.count() * 86'400 * SECOND, t.zone});
    }
    if (arguments.size() != 1) return std::nullopt;
    const Value& argument = arguments[0];
    if (name == "Format" && argument.text()) return Value(format_time(t, *argument.text()));
    int64_t result = 0;
    if (const auto span = nanoseconds_of(argument)) {
        if (name == "Add" && !__builtin_add_overflow(t.ns, *span, &result)) return Value(Time{result, t.zone});
        if ((name == "Truncate" || name == "Round") && *span > 0) {
            const int64_t rest = (t.ns % *span + *span) % *span;
            const bool up = name == "Round" && rest >= *span - rest;
            return Value(Time{t.ns - rest + (up ? *span : 0), t.zone});
        }
    }
    if (!argument.time()) return std::nullopt;
    const int64_t other = argument.time()->ns;
    if (name == "Sub" && !__builtin_sub_overflow(t.ns, other, &result)) return Value(Duration{result});
    if (name == "Before") return Value(t.ns < other);
    if (name == "After") return Value(t.ns > other);
    if (name == "Equal") return Value(t.ns == other);
    if (name == "Compare") return Value(static_cast<int64_t>(t.ns < other ? -1 : t.ns > other ? 1 : 0));
    return std::nullopt;
}

std::optional<Value> duration_method(Duration d, std::string_view name) {
    const auto ns = static_cast<double>(d.ns);
    if (name == "Seconds") return Value(ns / 1e9);
    if (name == "Minutes") return Value(ns / 6e10);
    if (name == "Hours") return Value(ns / 3.6e12);
    if (name == "Milliseconds") return Value(d.ns / 1'000'000);
    if (name == "Nanoseconds") return Value(d.ns);
    if (name == "String") return Value(format_duration(d));
    return std::nullopt;
}

/// Names or values of a list of pairs; nothing when it is none.
std::optional<Value> column(const List& pairs, std::string_view name) {
    List out;
    for (const Value& pair : pairs) {
        const Map* record = pair.map();
        const Value* cell = record ? record->find(name == "Names" ? "Name" : "Value") : nullptr;
        if (!cell) return std::nullopt;
        out.push_back(*cell);
    }
    return Value(std::move(out));
}

/// What lists of Alertmanager's data offer: Firing and Resolved of alerts, Names and Values of pairs, Join of texts.
std::optional<Value> list_method(const List& list, std::string_view name, std::span<const Value> arguments) {
    if (name == "Join" && arguments.size() == 1 && arguments[0].text()) {
        std::string out;
        for (size_t i = 0; i < list.size(); ++i)
            out.append(i > 0 ? *arguments[0].text() : "").append(to_text(list[i]));
        return Value(std::move(out));
    }
    if (!arguments.empty()) return std::nullopt;
    if (name == "Names" || name == "Values") return column(list, name);
    if (name != "Firing" && name != "Resolved") return std::nullopt;
    List out;
    for (const Value& alert : list) {
        const Value* status = alert.map() ? alert.map()->find("Status") : nullptr;
        if (!status) return std::nullopt;
        if (to_text(*status) == (name == "Firing" ? "firing" : "resolved")) out.push_back(alert);
    }
    return Value(std::move(out));
}

/// `alertname` first, the others by name.
List sorted_pairs(const Map& texts) {
    List out;
    const auto add = [&](const std::string& name, const Value& value) {
        Map pair{.missing = Map::Missing::error, .entries = {}};
        pair.entries.emplace("Name", Value(name));
        pair.entries.emplace("Value", value);
        out.emplace_back(std::move(pair));
    };
    if (const auto first = texts.entries.find("alertname"); first != texts.entries.end())
        add(first->first, first->second);
    for (const auto& [name, value] : texts.entries)
        if (name != "alertname") add(name, value);
    return out;
}

/// What maps of texts (labels, annotations) offer beside their keys.
std::optional<Value> text_map_method(const Map& texts, std::string_view name, std::span<const Value> arguments) {
    if (name == "Remove" && arguments.size() == 1 && arguments[0].list()) {
        Map out = texts;
        const List& keys = *arguments[0].list();
        for (const Value& key : keys)
            out.entries.erase(to_text(key));
        return Value(std::move(out));
    }
    if (!arguments.empty()) return std::nullopt;
    if (name == "SortedPairs") return Value(sorted_pairs(texts));
    if (name == "Names" || name == "Values") return column(sorted_pairs(texts), name);
    return std::nullopt;
}

}  // namespace

Result<Value> field(const Value& value, std::string_view name, std::span<const Value> arguments) {
    std::optional<Value> out;
    if (const Map* map = value.map()) {
        if (map->missing == Map::Missing::empty_text)
            if (auto method = text_map_method(*map, name, arguments)) return *std::move(method);
        if (!arguments.empty()) return make_error(Code::invalid, "invalid arguments for .{}", name);
        if (const Value* found = map->find(name)) return *found;
        if (map->missing == Map::Missing::error) return make_error(Code::invalid, "unknown field .{}", name);
        return map->missing == Map::Missing::empty_text ? Value("") : Value();
    }
    if (value.list())
        out = list_method(*value.list(), name, arguments);
    else if (value.time())
        out = time_method(*value.time(), name, arguments);
    else if (value.duration() && arguments.empty())
        out = duration_method(*value.duration(), name);
    if (out) return *out;
    return make_error(Code::invalid, "a {} has no field .{}", value.type_name(), name);
}

}  // namespace belfry::templates
