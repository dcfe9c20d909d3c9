#include "query/logql/template_functions.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/number.h"
#include "base/utf8.h"
#include "model/pattern.h"
#include "query/logql/units.h"
#include "templates/format.h"
#include "templates/humanize.h"
#include "templates/json.h"
#include "templates/text_functions.h"

#include <re2/re2.h>

namespace belfry::logql {
namespace {

using templates::Function;
using templates::Functions;
using templates::text_function;
using templates::text_of;
using templates::Time;
using templates::Value;
using Args = std::span<const Value>;

constexpr size_t TEXT_BYTES_MAX = 256 * 1024;

// ------------------------------------------------------------------ arguments

/// Numbers and texts of numbers; others are 0.
double real_of(const Value& value) {
    if (const auto* real = value.number()) return *real;
    if (const auto* whole = value.integer()) return static_cast<double>(*whole);
    if (const auto* truth = value.boolean()) return *truth ? 1 : 0;
    return value.text() ? parse_double(*value.text()).value_or(0) : 0;
}

int64_t integer_of(const Value& value) {
    if (const auto* whole = value.integer()) return *whole;
    if (value.text())
        if (const auto whole = parse_int(*value.text())) return *whole;
    const double real = real_of(value);
    return std::abs(real) < 9.2e18 ? static_cast<int64_t>(real) : 0;
}

Result<Time> time_of(const Value& value) {
    if (const Time* time = value.time()) return *time;
    return make_error(Code::invalid, "expected a time, got {}", value.type_name());
}

// ------------------------------------------------------------------ characters

size_t count_characters(std::string_view text) {
    size_t count = 0;
    for (size_t at = 0; at < text.size(); ++count)
        at += std::max<size_t>(utf8_length(text.substr(at)), 1);
    return count;
}

/// Characters [from, to).
std::string part(std::string_view text, size_t from, size_t to) {
    size_t begin = text.size();
    size_t at = 0;
    for (size_t i = 0; at < text.size() && i < to; ++i) {
        if (i == from) begin = at;
        at += std::max<size_t>(utf8_length(text.substr(at)), 1);
    }
    return begin < at ? std::string(text.substr(begin, at - begin)) : std::string();
}

std::string truncated(int64_t count, const std::string& text) {
    const auto length = static_cast<int64_t>(count_characters(text));
    if (count < 0) return length + count > 0 ? part(text, static_cast<size_t>(length + count), SIZE_MAX) : text;
    return part(text, 0, static_cast<size_t>(count));
}

std::string slice(int64_t from, int64_t to, const std::string& text) {
    const size_t end = to < 0 ? SIZE_MAX : static_cast<size_t>(to);
    if (from < 0) return to < 0 ? std::string() : part(text, 0, end);
    return part(text, static_cast<size_t>(from), end);
}

/// Cut or filled with blanks to this many characters.
std::string aligned(int64_t width, const std::string& text, bool right) {
    const auto length = static_cast<int64_t>(count_characters(text));
    if (width < 0 || width == length) return text;
    if (width < length)
        return right ? part(text, static_cast<size_t>(length - width), SIZE_MAX)
                     : part(text, 0, static_cast<size_t>(width));
    const std::string blanks(static_cast<size_t>(std::min<int64_t>(width - length, TEXT_BYTES_MAX)), ' ');
    return right ? blanks + text : text + blanks;
}

std::string trimmed(std::string_view text, std::string_view characters, bool left, bool right) {
    while (left && !text.empty() && characters.find(text.front()) != std::string_view::npos)
        text.remove_prefix(1);
    while (right && !text.empty() && characters.find(text.back()) != std::string_view::npos)
        text.remove_suffix(1);
    return std::string(text);
}

std::string without_prefix(std::string_view text, std::string_view prefix) {
    return std::string(text.substr(text.starts_with(prefix) ? prefix.size() : 0));
}
std::string without_suffix(std::string_view text, std::string_view suffix) {
    return std::string(text.substr(0, text.size() - (text.ends_with(suffix) ? suffix.size() : 0)));
}

Result<Value> replaced(std::string_view text, std::string_view from, std::string_view to, int64_t times) {
    if (from.empty()) return Value(text);
    std::string out;
    size_t at = 0;
    for (size_t next = text.find(from); next != std::string_view::npos && times != 0;
         next = text.find(from, at), --times) {
        ((out += text.substr(at, next - at)) += to);
        at = next + from.size();
        if (out.size() > TEXT_BYTES_MAX) return make_error(Code::invalid, "the result is too long");
    }
    return Value(out += text.substr(at));
}

Result<Value> repeated(int64_t count, const std::string& text) {
    std::string out;
    if (count > 0 && text.size() * static_cast<uint64_t>(std::min<int64_t>(count, TEXT_BYTES_MAX)) > TEXT_BYTES_MAX)
        return make_error(Code::invalid, "the result is too long");
    for (int64_t i = 0; i < count && !text.empty(); ++i)
        out += text;
    return Value(std::move(out));
}

Result<Value> indented(int64_t count, const std::string& text) {
    const std::string blanks(static_cast<size_t>(std::clamp<int64_t>(count, 0, 1'000)), ' ');
    return replaced(blanks + text, "\n", "\n" + blanks, -1);
}

Result<Value> regex_count(Args args) {
    const re2::RE2 regex(TRY(text_of(args[0])), re2::RE2::Quiet);
    if (!regex.ok()) return make_error(Code::invalid, "error parsing regexp: {}", regex.error());
    const std::string text = TRY(text_of(args[1]));
    int64_t count = 0;
    re2::StringPiece found;
    for (size_t at = 0; at <= text.size() && regex.Match(text, at, text.size(), re2::RE2::UNANCHORED, &found, 1);
         ++count)
        at = static_cast<size_t>(found.data() - text.data()) + std::max<size_t>(found.size(), 1);
    return Value(count);
}

Result<Value> regex_replace(Args args, bool literal) {
    const model::Pattern pattern = TRY(model::Pattern::make(TRY(text_of(args[0]))).context("error parsing regexp"));
    std::string replacement = TRY(text_of(args[2]));
    if (literal) replacement = *TRY(replaced(replacement, "$", "$$", -1)).text();
    return Value(TRY(pattern.replace_all(TRY(text_of(args[1])), replacement, TEXT_BYTES_MAX)));
}

Result<Value> base64_decoded(Args args) {
    const std::string text = TRY(text_of(args[0]));
    auto decoded = decode_base64(text, {.standard = true, .url = false});
    return Value(decoded ? *std::move(decoded) : std::string("illegal base64 data"));
}

// ------------------------------------------------------------------ times

/// What a number is told by its digits: days, seconds, milli-, micro- or nanoseconds since 1970.
Result<Value> time_of_number(Args args) {
    const std::string text = TRY(text_of(args[0]));
    static constexpr std::pair<size_t, int64_t> UNITS[] = {
        {5, 86'400'000'000'000}, {10, 1'000'000'000}, {13, 1'000'000}, {16, 1'000}, {19, 1}};
    const auto number = parse_int(text);
    for (const auto& [digits, ns] : UNITS)
        if (number && text.size() == digits) return Value(Time{*number * ns, nullptr});
    return make_error(Code::invalid, "unable to parse time '{}'", text);
}

Result<Value> time_in_zone(Args args) {
    Time out = templates::parse_time(TRY(text_of(args[0])), TRY(text_of(args[2]))).ok()
                   ? *templates::parse_time(TRY(text_of(args[0])), TRY(text_of(args[2])))
                   : Time{Time::ZERO, nullptr};
    auto zone = TimeZone::find(TRY(text_of(args[1])));
    if (!zone || !*zone || out.ns == Time::ZERO) return Value(out);
    out.zone = *zone;
    constexpr int64_t SECOND_NS = 1'000'000'000;
    out.ns -= (*zone)->offset_s(out.ns / SECOND_NS) * SECOND_NS;
    return Value(out);
}

// ------------------------------------------------------------------ tables

template <typename F>
Function on_text(F f) {  // f(text)
    return {1, 1, [f](Args args) -> Result<Value> { return Value(f(TRY(text_of(args[0])))); }};
}
template <typename F>
Function on_texts(F f) {  // f(text, text)
    return {2, 2, [f](Args args) -> Result<Value> { return Value(f(TRY(text_of(args[0])), TRY(text_of(args[1])))); }};
}
template <typename F>
Function on_count(F f) {  // f(number, text)
    return {2, 2, [f](Args args) -> Result<Value> { return f(integer_of(args[0]), TRY(text_of(args[1]))); }};
}

void add_texts(Functions& out) {
    constexpr std::string_view BLANKS = " \t\r\n\v\f";
    out["lower"] = out["ToLower"] = text_function(templates::lower_case);
    out["upper"] = out["ToUpper"] = text_function(templates::upper_case);
    out["title"] = text_function(templates::title_case);
    out["trim"] = out["TrimSpace"] =
        on_text([=](const std::string& text) { return trimmed(text, BLANKS, true, true); });
    out["trimAll"] = on_texts([](const auto& set, const auto& text) { return trimmed(text, set, true, true); });
    out["Trim"] = on_texts([](const auto& text, const auto& set) { return trimmed(text, set, true, true); });
    out["TrimLeft"] = on_texts([](const auto& text, const auto& set) { return trimmed(text, set, true, false); });
    out["TrimRight"] = on_texts([](const auto& text, const auto& set) { return trimmed(text, set, false, true); });
    out["trimPrefix"] = on_texts([](const auto& prefix, const auto& text) { return without_prefix(text, prefix); });
    out["trimSuffix"] = on_texts([](const auto& suffix, const auto& text) { return without_suffix(text, suffix); });
    out["TrimPrefix"] = on_texts([](const auto& text, const auto& prefix) { return without_prefix(text, prefix); });
    out["TrimSuffix"] = on_texts([](const auto& text, const auto& suffix) { return without_suffix(text, suffix); });
    out["contains"] = on_texts([](const auto& part, const auto& text) { return text.find(part) != std::string::npos; });
    out["hasPrefix"] = on_texts([](const auto& prefix, const auto& text) { return text.starts_with(prefix); });
    out["hasSuffix"] = on_texts([](const auto& suffix, const auto& text) { return text.ends_with(suffix); });
    out["trunc"] = on_count([](int64_t count, const auto& text) { return Value(truncated(count, text)); });
    out["alignLeft"] = on_count([](int64_t width, const auto& text) { return Value(aligned(width, text, false)); });
    out["alignRight"] = on_count([](int64_t width, const auto& text) { return Value(aligned(width, text, true)); });
    out["repeat"] = on_count(repeated);
    out["indent"] = on_count(indented);
    out["nindent"] = on_count([](int64_t count, const auto& text) -> Result<Value> {
        return Value("\n" + *TRY(indented(count, text)).text());
    });
    out["substr"] = {3, 3, [](Args args) -> Result<Value> {
                         return Value(slice(integer_of(args[0]), integer_of(args[1]), TRY(text_of(args[2]))));
                     }};
    out["replace"] = {3, 3, [](Args args) -> Result<Value> {
                          return replaced(TRY(text_of(args[2])), TRY(text_of(args[0])), TRY(text_of(args[1])), -1);
                      }};
    out["Replace"] = {4, 4, [](Args args) -> Result<Value> {
                          return replaced(TRY(text_of(args[0])), TRY(text_of(args[1])), TRY(text_of(args[2])),
                                          integer_of(args[3]));
                      }};
    out["regexReplaceAll"] = {3, 3, [](Args args) { return regex_replace(args, false); }};
    out["regexReplaceAllLiteral"] = {3, 3, [](Args args) { return regex_replace(args, true); }};
    out["count"] = {2, 2, regex_count};
    out["b64enc"] = on_text([](const std::string& text) { return encode_base64(text); });
    out["b64dec"] = {1, 1, base64_decoded};
    out["urlencode"] = text_function(templates::escape_query);
    out["urldecode"] = {
        1, 1, [](Args args) -> Result<Value> { return Value(TRY(templates::unescape_query(TRY(text_of(args[0]))))); }};
    out["default"] = {2, 2, [](Args args) -> Result<Value> { return args[1].truth() ? args[1] : args[0]; }};
    out["fromJson"] = {1, 1, [](Args args) -> Result<Value> {
                           const auto json = JsonView::parse(TRY(text_of(args[0])));
                           return json ? templates::from_json(*json) : Value();
                       }};
}

template <typename F>
Function on_integers(F f) {
    return {1, -1, [f](Args args) -> Result<Value> {
                int64_t out = integer_of(args[0]);
                for (const Value& value : args.subspan(1))
                    out = f(out, integer_of(value));
                return Value(out);
            }};
}
template <typename F>
Function on_reals(F f) {
    return {1, -1, [f](Args args) -> Result<Value> {
                double out = real_of(args[0]);
                for (const Value& value : args.subspan(1))
                    out = f(out, real_of(value));
                return Value(out);
            }};
}

/// Wraps around instead of overflowing.
int64_t wrapped(uint64_t value) {
    return static_cast<int64_t>(value);
}

void add_numbers(Functions& out) {
    const auto u = [](int64_t value) { return static_cast<uint64_t>(value); };
    out["int"] = {1, 1, [](Args args) -> Result<Value> { return Value(integer_of(args[0])); }};
    out["float64"] = {1, 1, [](Args args) -> Result<Value> { return Value(real_of(args[0])); }};
    out["add"] = on_integers([u](int64_t a, int64_t b) { return wrapped(u(a) + u(b)); });
    out["sub"] = on_integers([u](int64_t a, int64_t b) { return wrapped(u(a) - u(b)); });
    out["mul"] = on_integers([u](int64_t a, int64_t b) { return wrapped(u(a) * u(b)); });
    const auto divided = [](bool rest) -> Function {
        return {2, 2, [rest](Args args) -> Result<Value> {
                    const int64_t a = integer_of(args[0]);
                    const int64_t b = integer_of(args[1]);
                    if (b == 0 || (a == INT64_MIN && b == -1))
                        return make_error(Code::invalid, "integer divide by zero");
                    return Value(rest ? a % b : a / b);
                }};
    };
    out["div"] = divided(false);
    out["mod"] = divided(true);
    out["max"] = on_integers([](int64_t a, int64_t b) { return std::max(a, b); });
    out["min"] = on_integers([](int64_t a, int64_t b) { return std::min(a, b); });
    out["addf"] = on_reals([](double a, double b) { return a + b; });
    out["subf"] = on_reals([](double a, double b) { return a - b; });
    out["mulf"] = on_reals([](double a, double b) { return a * b; });
    out["divf"] = on_reals([](double a, double b) { return a / b; });
    out["maxf"] = on_reals([](double a, double b) { return std::max(a, b); });
    out["minf"] = on_reals([](double a, double b) { return std::min(a, b); });
    out["ceil"] = {1, 1, [](Args args) -> Result<Value> { return Value(std::ceil(real_of(args[0]))); }};
    out["floor"] = {1, 1, [](Args args) -> Result<Value> { return Value(std::floor(real_of(args[0]))); }};
    out["round"] = {1, 3, [](Args args) -> Result<Value> {
                        const double digits = args.size() > 1 ? std::clamp(real_of(args[1]), -15.0, 15.0) : 0;
                        const double factor = std::pow(10, digits);
                        return Value(std::round(real_of(args[0]) * factor) / factor);
                    }};
    out["bytes"] = {1, 1, [](Args args) -> Result<Value> {
                        const std::string text = TRY(text_of(args[0]));
                        const auto bytes = parse_logged_bytes(text);
                        if (!bytes) return make_error(Code::invalid, "{:?} is not a size", text);
                        return Value(static_cast<double>(*bytes));
                    }};
    out["duration"] =
        out["duration_seconds"] = {1, 1, [](Args args) -> Result<Value> {
                                       const std::string text = TRY(text_of(args[0]));
                                       const auto ns = parse_logged_duration(text);
                                       if (!ns) return make_error(Code::invalid, "{:?} is not a duration", text);
                                       return Value(static_cast<double>(*ns) / 1e9);
                                   }};
}

void add_times(Functions& out) {
    const auto number_of = [](int64_t unit_ns) -> Function {
        return {1, 1, [unit_ns](Args args) -> Result<Value> {
                    return Value(std::to_string(TRY(time_of(args[0])).ns / unit_ns));
                }};
    };
    out["unixEpoch"] = number_of(1'000'000'000);
    out["unixEpochMillis"] = number_of(1'000'000);
    out["unixEpochNanos"] = number_of(1);
    out["unixToTime"] = {1, 1, time_of_number};
    out["now"] = {0, 0, [](Args) -> Result<Value> {
                      return Value(Time{system_clock().now_ms() * 1'000'000, nullptr});
                  }};
    out["date"] = {2, 2, [](Args args) -> Result<Value> {
                       return Value(templates::format_time(TRY(time_of(args[1])), TRY(text_of(args[0]))));
                   }};
    out["toDate"] = {2, 2, [](Args args) -> Result<Value> {
                         const auto time = templates::parse_time(TRY(text_of(args[0])), TRY(text_of(args[1])));
                         return Value(time ? *time : Time{Time::ZERO, nullptr});
                     }};
    out["toDateInZone"] = {3, 3, time_in_zone};
}

}  // namespace

const Functions& template_functions() {
    static const Functions FUNCTIONS = [] {
        Functions out = templates::builtins();
        add_texts(out);
        add_numbers(out);
        add_times(out);
        return out;
    }();
    return FUNCTIONS;
}

}  // namespace belfry::logql
