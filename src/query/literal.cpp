#include "query/literal.h"

#include "base/number.h"
#include "base/utf8.h"

namespace belfry::query {
namespace {

struct Unit {
    std::string_view name;
    int64_t ns;
};
// A name stands before those that begin like it.
constexpr Unit UNITS[] = {
    {"ns", 1},
    {"us", 1'000},
    {"\u00b5s", 1'000},  // the micro sign
    {"\u03bcs", 1'000},  // the Greek letter
    {"ms", 1'000'000},
    {"s", 1'000'000'000},
    {"m", 60'000'000'000},
    {"h", 3'600'000'000'000},
    {"d", 86'400'000'000'000},
    {"w", 604'800'000'000'000},
    {"y", 31'536'000'000'000'000},
};

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

std::optional<uint32_t> parse_code(std::string_view digits, int base) {
    uint32_t value = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value, base);
    if (error != std::errc() || end != digits.data() + digits.size() || digits.empty()) return std::nullopt;
    return value;
}

/// The escape behind the backslash at text[i]; moves i behind it.
Status append_escape(std::string& out, std::string_view text, size_t& i) {
    static constexpr std::string_view NAMES = "abfnrtv\\\"'";
    static constexpr std::string_view MEANINGS = "\a\b\f\n\r\t\v\\\"'";
    const char name = i < text.size() ? text[i] : '\0';
    if (const size_t simple = NAMES.find(name); name != '\0' && simple != std::string_view::npos) {
        out += MEANINGS[simple];
        ++i;
        return {};
    }
    const bool octal = name >= '0' && name <= '7';
    const size_t count = octal ? 3 : name == 'x' ? 2 : name == 'u' ? 4 : name == 'U' ? 8 : 0;
    const size_t begin = octal ? i : i + 1;
    const auto code = count == 0 || begin + count > text.size() ? std::nullopt
                                                                : parse_code(text.substr(begin, count), octal ? 8 : 16);
    const bool byte = octal || name == 'x';
    const bool character = code && *code < 0x110000 && (*code < 0xD800 || *code > 0xDFFF);
    if (!code || (byte ? *code > 0xFF : !character)) return make_error(Code::invalid, "unknown escape sequence");
    if (byte)
        out += static_cast<char>(*code);
    else
        append_utf8(out, *code);
    i = begin + count;
    return {};
}

}  // namespace

std::optional<int64_t> parse_duration_ns(std::string_view text) {
    double total = 0;
    int64_t whole = 0;  // exact as long as no part has a fraction
    bool exact = true;
    if (text.empty()) return std::nullopt;
    while (!text.empty()) {
        size_t digits = 0;
        while (digits < text.size() && (is_digit(text[digits]) || text[digits] == '.'))
            ++digits;
        const auto number = parse_double(text.substr(0, digits));
        if (digits == 0 || !number) return std::nullopt;
        const auto integer = parse_int(text.substr(0, digits));
        text.remove_prefix(digits);
        const auto* unit =
            std::find_if(std::begin(UNITS), std::end(UNITS), [&](const Unit& u) { return text.starts_with(u.name); });
        if (unit == std::end(UNITS)) return std::nullopt;
        text.remove_prefix(unit->name.size());
        total += *number * static_cast<double>(unit->ns);
        int64_t part = 0;
        exact = exact && integer && !__builtin_mul_overflow(*integer, unit->ns, &part) &&
                !__builtin_add_overflow(whole, part, &whole);
    }
    if (exact) return whole;
    if (!(total < 9.2e18)) return std::nullopt;
    return std::llround(total);
}

void append_duration(std::string& out, int64_t ns) {
    static constexpr Unit PRINTED[] = {{"h", 3'600'000'000'000}, {"m", 60'000'000'000}, {"s", 1'000'000'000},
                                       {"ms", 1'000'000},        {"us", 1'000},         {"ns", 1}};
    const Unit* unit = ns == 0 ? &PRINTED[2] : &PRINTED[0];
    while (ns % unit->ns != 0)
        ++unit;
    out += std::to_string(ns / unit->ns);
    out += unit->name;
}

Result<std::string> unquote(std::string_view text) {
    if (text.size() < 2 || text.front() != text.back()) return make_error(Code::invalid, "unterminated string");
    const char mark = text.front();
    text = text.substr(1, text.size() - 2);
    if (mark == '`') return std::string(text);
    std::string out;
    for (size_t i = 0; i < text.size();) {
        const char c = text[i++];
        if (c == '\\')
            TRY(append_escape(out, text, i));
        else
            out += c;
    }
    return out;
}

void append_quoted(std::string& out, std::string_view text) {
    out += '"';
    for (size_t i = 0; i < text.size();) {
        const size_t length = utf8_length(text.substr(i));
        const auto c = static_cast<unsigned char>(text[i]);
        if (c == '"' || c == '\\')
            (out += '\\') += text[i];
        else if (c == '\n')
            out += "\\n";
        else if (length == 0 || c < 0x20 || c == 0x7F)
            out += fmt::format("\\x{:02x}", c);
        else
            out += text.substr(i, length);
        i += std::max<size_t>(length, 1);
    }
    out += '"';
}

}  // namespace belfry::query
