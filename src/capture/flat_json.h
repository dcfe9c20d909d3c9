#pragma once

#include <algorithm>
#include <string_view>

namespace belfry::capture {

// Splits the compact JSON that parsers write, without copying it. Other text yields arbitrary parts of that text.

/// Removes a string, number, literal, array or object from the front of `rest`.
inline std::string_view take_json_value(std::string_view& rest) {
    size_t end = 0;
    for (int depth = 0; end < rest.size(); ++end) {
        const char c = rest[end];
        if (c == '"') {
            do {
                end = std::min(rest.find('"', end + 1), rest.size());
            } while (end < rest.size() && (end - rest.find_last_not_of('\\', end - 1)) % 2 == 0);
        } else if (c == '{' || c == '[') {
            ++depth;
        } else if (c == '}' || c == ']' ? depth-- == 0 : depth == 0 && (c == ',' || c == ':')) {
            break;
        }
    }
    const std::string_view value = rest.substr(0, end);
    rest.remove_prefix(value.size());
    return value;
}

/// The content of a string, with its escapes. Empty for any other value.
inline std::string_view json_string_content(std::string_view value) {
    return value.size() >= 2 && value.front() == '"' && value.back() == '"' ? value.substr(1, value.size() - 2) : "";
}

struct JsonMember {
    std::string_view name;   // without quotes; empty in an array
    std::string_view value;  // as JSON
    std::string_view text;   // both
};

/// Visits the members of an object or the elements of an array.
template <typename Visit>
void for_each_json_member(std::string_view json, const Visit& visit) {
    const bool is_object = json.starts_with('{');
    if (!is_object && !json.starts_with('[')) return;
    do {
        json.remove_prefix(1);
        const std::string_view before = json;
        const std::string_view name = is_object ? json_string_content(take_json_value(json)) : "";
        if (is_object && !json.starts_with(':')) return;
        json.remove_prefix(is_object ? 1 : 0);
        const std::string_view value = take_json_value(json);
        if (!value.empty()) visit(JsonMember{name, value, before.substr(0, before.size() - json.size())});
    } while (json.starts_with(','));
}

}  // namespace belfry::capture
