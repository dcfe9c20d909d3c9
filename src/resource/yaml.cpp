#include "resource/yaml.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::resource {
namespace {

/// The code point and length of a leading character that JSON allows but YAML forbids or takes for whitespace; else zeros.
std::pair<unsigned, size_t> leading_special(std::string_view text) {
    constexpr std::pair<std::string_view, unsigned> SPECIALS[] = {{"\x7f", 0x7f},           {"\xe2\x80\xa8", 0x2028},
                                                                  {"\xe2\x80\xa9", 0x2029}, {"\xef\xbb\xbf", 0xfeff},
                                                                  {"\xef\xbf\xbe", 0xfffe}, {"\xef\xbf\xbf", 0xffff}};
    if (static_cast<unsigned char>(text[0]) < 0x7f) return {0, 0};
    if (text.size() > 1 && text[0] == '\xc2' && static_cast<unsigned char>(text[1]) <= 0xa0)
        return {static_cast<unsigned char>(text[1]), 2};
    for (const auto& [bytes, code_point] : SPECIALS)
        if (text.starts_with(bytes)) return {code_point, bytes.size()};
    return {0, 0};
}

bool needs_escapes(std::string_view text) {
    for (size_t i = 0; i < text.size(); ++i)
        if ((static_cast<unsigned char>(text[i]) < ' ' && text[i] != '\n') ||
            leading_special(text.substr(i)).second > 0)
            return true;
    return text.find("\\u") != std::string_view::npos;  // `parse_yaml` joins surrogate pairs in any style
}

bool reads_as_string(std::string_view text) {
    constexpr std::string_view KEYWORDS[] = {"y", "n", "yes", "no", "on", "off", "true", "false", "null"};
    if (text.empty() || text.ends_with(' ') || text.ends_with(':')) return false;
    if (text.find(": ") != std::string_view::npos || text.find(" #") != std::string_view::npos) return false;
    if (text[0] >= '0' && text[0] <= '9')
        return std::string_view("smhdwy").find(text.back()) != std::string_view::npos &&
               text.find_first_not_of("0123456789smhdwy") == std::string_view::npos;
    const std::string lowered = lower(text);
    const bool starts_with_letter = (lowered[0] >= 'a' && lowered[0] <= 'z') || text[0] == '/';
    return starts_with_letter && std::ranges::count(KEYWORDS, lowered) == 0;
}

std::string flow_string(std::string_view text) {
    if (!needs_escapes(text) && text.find('\n') == std::string_view::npos) {
        if (reads_as_string(text)) return std::string(text);
        if (text.find('\'') == std::string_view::npos) return fmt::format("'{}'", text);
    }
    std::string json;
    append_json_string(json, text);
    std::string out;
    for (std::string_view rest = json; !rest.empty();) {
        const auto [code_point, length] = leading_special(rest);
        out += length > 0 ? fmt::format("\\u{:04x}", code_point) : std::string(1, rest[0]);
        rest.remove_prefix(std::max<size_t>(length, 1));
    }
    return out;
}

/// Text of several lines, such as a script, becomes a literal block, so that it can be edited and reviewed.
std::string scalar_yaml(const JsonView& value, size_t indent) {
    if (!value.is_string()) return value.dump() + "\n";
    const std::string text = value.as_string().value_or("");
    if (text.find('\n') == std::string::npos || needs_escapes(text) || text[0] == ' ' || text[0] == '\n' ||
        text.ends_with("\n\n"))
        return flow_string(text) + "\n";
    std::string out = text.ends_with('\n') ? "|\n" : "|-\n";
    for (const char c : text) {
        if (out.back() == '\n' && c != '\n') out.append(indent, ' ');
        out += c;
    }
    return text.ends_with('\n') ? out : out + "\n";
}

/// The first line is already indented.
void append_collection(std::string& out, const JsonView& collection, size_t indent) {
    const bool is_list = collection.is_array();
    const std::vector<std::string> keys = is_list ? std::vector<std::string>() : collection.keys();
    for (size_t i = 0; i < collection.size(); ++i) {
        if (i > 0) out.append(indent, ' ');
        out += is_list ? "-" : flow_string(keys[i]) + ":";
        const JsonView value = is_list ? collection.at(i) : collection.get(keys[i]);
        if (value.size() == 0) {
            out += " " + scalar_yaml(value, indent + 2);
            continue;
        }
        out += is_list ? " " : "\n" + std::string(indent + 2, ' ');
        append_collection(out, value, indent + 2);
    }
}

}  // namespace

std::string to_yaml(const JsonView& value) {
    if (value.size() == 0) return scalar_yaml(value, 2);
    std::string out;
    append_collection(out, value, 0);
    return out;
}

}  // namespace belfry::resource
