#include "base/hex.h"
#include "base/rfc3339.h"
#include "templates/format.h"

#include <ctime>

namespace belfry::templates {

// The language's layouts as strptime's: those that dates in labels and annotations have.
Result<Time> parse_time(std::string_view layout, const std::string& text) {
    if (layout.starts_with("2006-01-02T15:04:05"))
        if (const auto ms = parse_rfc3339_ms(text)) return Time{*ms * 1'000'000, nullptr};
    static constexpr std::pair<std::string_view, std::string_view> PARTS[] = {
        {"January", "%B"}, {"Jan", "%b"},    {"Monday", "%A"}, {"Mon", "%a"}, {"2006", "%Y"},
        {"-0700", "%z"},   {"Z07:00", "%z"}, {"01", "%m"},     {"02", "%d"},  {"03", "%I"},
        {"04", "%M"},      {"05", "%S"},     {"06", "%y"},     {"15", "%H"},  {"PM", "%p"},
        {"MST", "%Z"},     {"_2", "%e"},     {"2", "%d"},      {"1", "%m"}};
    std::string pattern;
    for (size_t i = 0; i < layout.size();) {
        const auto* part = std::find_if(std::begin(PARTS), std::end(PARTS),
                                        [&](const auto& p) { return layout.substr(i).starts_with(p.first); });
        if (part == std::end(PARTS)) {
            if (layout[i] == '%') pattern += '%';
            pattern += layout[i++];
        } else {
            pattern += part->second;
            i += part->first.size();
        }
    }
    std::tm t{};
    t.tm_mday = 1;
    const char* end = ::strptime(text.c_str(), pattern.c_str(), &t);
    if (end == nullptr || *end != '\0')
        return make_error(Code::invalid, "\"{}\" is not a time like \"{}\"", text, layout);
    const long offset_s = t.tm_gmtoff;
    return Time{(static_cast<int64_t>(::timegm(&t)) - offset_s) * 1'000'000'000, nullptr};
}

Result<std::string> unescape_query(std::string_view text) {
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            out += text[i] == '+' ? ' ' : text[i];
            continue;
        }
        char byte = 0;
        if (i + 2 >= text.size() || !hex_decode(text.substr(i + 1, 2), &byte))
            return make_error(Code::invalid, "% must be followed by two hexadecimal digits");
        out += byte;
        i += 2;
    }
    return out;
}

}  // namespace belfry::templates
