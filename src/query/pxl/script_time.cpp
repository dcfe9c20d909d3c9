#include "query/pxl/script_time.h"

#include "base/ascii.h"
#include "base/number.h"
#include "query/literal.h"
#include "query/pxl/term.h"

#include <chrono>
#include <cmath>

namespace belfry::pxl {
namespace {

constexpr int64_t MICROSECOND_NS = 1000;
constexpr int64_t MILLISECOND_NS = 1000 * MICROSECOND_NS;
constexpr int64_t SECOND_NS = 1000 * MILLISECOND_NS;
constexpr int64_t MINUTE_NS = 60 * SECOND_NS;
constexpr int64_t HOUR_NS = 60 * MINUTE_NS;
constexpr int64_t DAY_NS = 24 * HOUR_NS;

constexpr std::string_view TIME_FORMATS[] = {"%Y-%m-%d %H:%M:%S %z", "%Y-%m-%dT%H:%M:%S%z", "%Y-%m-%d %H:%M:%S",
                                             "%Y-%m-%d"};

/// Reads a time with the directives %Y %m %d %H %M %S %z and %%. Seconds may have a fraction, and the default zone is
/// UTC.
class TimeReader {
  public:
    explicit TimeReader(std::string_view text) : rest_(text) {}

    std::optional<int64_t> read(std::string_view format) {
        for (size_t i = 0; i < format.size() && valid_; ++i) {
            if (format[i] != '%') {
                valid_ = accept(format[i]);
                continue;
            }
            i = format.find_first_not_of("E*0123456789", i + 1);  // Abseil's modifiers, as in %E*S
            if (i == std::string_view::npos) return std::nullopt;
            directive(format[i]);
        }
        const std::chrono::year_month_day date{std::chrono::year(year_),
                                               std::chrono::month(static_cast<unsigned>(month_)),
                                               std::chrono::day(static_cast<unsigned>(day_))};
        constexpr int first_year = 1678;  // the range of 64-bit nanoseconds
        constexpr int last_year = 2261;
        if (!valid_ || !rest_.empty() || !date.ok() || year_ < first_year || year_ > last_year) return std::nullopt;
        return std::chrono::sys_days(date).time_since_epoch().count() * DAY_NS + time_ns_;
    }

  private:
    bool accept(char c) {
        if (!rest_.starts_with(c)) return false;
        rest_.remove_prefix(1);
        return true;
    }

    [[nodiscard]] bool at_digit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; }

    int number(int digits_max, int value_max) {
        valid_ = valid_ && at_digit();
        int value = 0;
        for (int i = 0; i < digits_max && at_digit(); ++i, rest_.remove_prefix(1))
            value = value * 10 + (rest_[0] - '0');
        valid_ = valid_ && value <= value_max;
        return value;
    }

    void directive(char letter) {
        switch (letter) {
            case 'Y': year_ = number(4, 9999); break;
            case 'm': month_ = number(2, 12); break;
            case 'd': day_ = number(2, 31); break;
            case 'H': time_ns_ += number(2, 23) * HOUR_NS; break;
            case 'M': time_ns_ += number(2, 59) * MINUTE_NS; break;
            case 'S': seconds(); break;
            case 'z': zone(); break;
            default: valid_ = letter == '%' && accept('%');
        }
        valid_ = valid_ && std::abs(time_ns_) < 2 * DAY_NS;  // repeated directives must not overflow
    }

    void seconds() {
        time_ns_ += number(2, 60) * SECOND_NS;
        if (!accept('.')) return;
        for (int64_t unit_ns = SECOND_NS / 10; at_digit(); unit_ns /= 10)
            time_ns_ += number(1, 9) * unit_ns;
    }

    void zone() {
        if (accept('Z')) return;
        const int sign = accept('-') ? -1 : 1;
        valid_ = sign < 0 || accept('+');
        time_ns_ -= HOUR_NS * sign * number(2, 23);
        if (accept(':') || at_digit()) time_ns_ -= MINUTE_NS * sign * number(2, 59);
    }

    std::string_view rest_;
    bool valid_ = true;
    int year_ = 1970;
    int month_ = 1;
    int day_ = 1;
    int64_t time_ns_ = 0;
};

std::optional<int64_t> signed_duration_ns(std::string_view text) {
    text = trim_blanks(text);
    const bool negative = text.starts_with('-');
    if (negative || text.starts_with('+')) text.remove_prefix(1);
    const std::optional<int64_t> duration_ns = query::parse_duration_ns(text);
    return duration_ns && negative ? -*duration_ns : duration_ns;
}

ScriptValue integer_value(int64_t value) {
    return constant_term(table::Type::int64, value);
}

Result<ScriptValue> scaled_duration(const ScriptValue& count, int64_t unit_ns) {
    constexpr double range_ns = 9.2e18;
    const table::Column* constant = constant_of(count);
    const bool is_real = constant != nullptr && constant->type == table::Type::float64;
    const int64_t whole = is_real ? 0 : TRY(as_integer(count, "the number of time units"));
    const double duration_ns =
        (is_real ? constant->floats[0] : static_cast<double>(whole)) * static_cast<double>(unit_ns);
    if (!(std::abs(duration_ns) < range_ns))
        return make_error(Code::invalid, "the duration does not fit in 64-bit nanoseconds");
    return integer_value(is_real ? std::llround(duration_ns) : whole * unit_ns);
}

template <int64_t UnitNs>
Result<ScriptValue> px_duration(Compilation& /*compilation*/, const CallArguments& arguments) {
    return scaled_duration(arguments.positional[0], UnitNs);
}

Result<ScriptValue> px_now(Compilation& compilation, const CallArguments& /*arguments*/) {
    return integer_value(compilation.environment.now_ns);
}

Result<ScriptValue> px_parse_duration(Compilation& /*compilation*/, const CallArguments& arguments) {
    const std::string_view text = TRY(as_string(arguments.positional[0], "the duration"));
    if (const auto duration_ns = signed_duration_ns(text)) return integer_value(*duration_ns);
    return make_error(Code::invalid, "'{:.60}' is not a duration such as '-5m' or '1h30m'", text);
}

Result<ScriptValue> px_parse_time(Compilation& compilation, const CallArguments& arguments) {
    const int64_t time_ns = TRY(as_time(arguments.positional[0], "the argument", compilation.environment.now_ns));
    return ScriptValue(constant_term(table::Type::time64ns, time_ns));
}

Result<ScriptValue> px_strptime(Compilation& /*compilation*/, const CallArguments& arguments) {
    const std::string_view text = TRY(as_string(arguments.positional[0], "the date"));
    const std::string_view format = TRY(as_string(arguments.positional[1], "the format"));
    if (const auto time_ns = TimeReader(text).read(format)) return integer_value(*time_ns);
    return make_error(Code::invalid, "'{:.60}' does not match the format '{:.60}' (directives: %Y %m %d %H %M %S %z)",
                      text, format);
}

/// Rounds toward zero, to the largest unit that fits.
Result<ScriptValue> px_format_duration(Compilation& compilation, const CallArguments& arguments) {
    const int64_t duration_ns = TRY(as_integer(arguments.positional[0], "the duration"));
    std::string text;
    for (const auto& [unit_ns, suffix] :
         {std::pair{MILLISECOND_NS, "ms"}, {SECOND_NS, "s"}, {MINUTE_NS, "m"}, {HOUR_NS, "h"}, {DAY_NS, "d"}}) {
        if (text.empty() || duration_ns / unit_ns != 0) text = fmt::format("{}{}", duration_ns / unit_ns, suffix);
    }
    return ScriptValue(TRY(string_term(compilation, text)));
}

}  // namespace

Result<int64_t> as_time(const ScriptValue& value, std::string_view what, int64_t now_ns) {
    const table::Column* constant = constant_of(value);
    if (constant != nullptr && table::is_integer(constant->type)) return constant->integers[0];
    if (constant == nullptr || constant->type != table::Type::string)
        return wrong_value(what, "a string or an integer", value);
    const std::string_view text = trim_blanks(constant->string_at(0));
    if (const auto time_ns = parse_int(text); time_ns && *time_ns >= 0) return *time_ns;
    if (const auto offset_ns = signed_duration_ns(text)) {
        if (int64_t time_ns = 0; !__builtin_add_overflow(now_ns, *offset_ns, &time_ns)) return time_ns;
    }
    for (const std::string_view format : TIME_FORMATS) {
        if (const auto time_ns = TimeReader(text).read(format)) return *time_ns;
    }
    return make_error(Code::invalid, "{} must be a time such as '-5m' or '2026-01-31 18:00:00 +0000', not '{:.60}'",
                      what, text);
}

std::span<const Builtin> time_builtins() {
    static const std::vector<Builtin> builtins = {
        {"now", {}, 0, px_now},
        {"microseconds", {"unit"}, 1, px_duration<MICROSECOND_NS>},
        {"milliseconds", {"unit"}, 1, px_duration<MILLISECOND_NS>},
        {"seconds", {"unit"}, 1, px_duration<SECOND_NS>},
        {"minutes", {"unit"}, 1, px_duration<MINUTE_NS>},
        {"hours", {"unit"}, 1, px_duration<HOUR_NS>},
        {"days", {"unit"}, 1, px_duration<DAY_NS>},
        {"parse_duration", {"duration"}, 1, px_parse_duration},
        {"format_duration", {"duration"}, 1, px_format_duration},
        {"parse_time", {"time"}, 1, px_parse_time},
        {"strptime", {"date_string", "format"}, 2, px_strptime},
    };
    return builtins;
}

}  // namespace belfry::pxl
