#include "base/ascii.h"
#include "base/number.h"
#include "query/pxl/row_function.h"

#include <charconv>
#include <cstring>

namespace belfry::pxl {
namespace {

using std::string_view;

std::string_view trim(string_view text) {
    constexpr string_view WHITESPACE = " \t\r\n\f\v";
    const size_t first = text.find_first_not_of(WHITESPACE);
    return first == string_view::npos ? string_view()
                                      : text.substr(first, text.find_last_not_of(WHITESPACE) + 1 - first);
}

int64_t find(string_view text, string_view part) {
    if (part.empty()) return 0;
    if (part.size() > text.size()) return -1;
    // Unlike string_view::find, memmem takes linear time for any input, but it first builds a table.
    constexpr size_t short_text_bytes = 64;
    if (text.size() <= short_text_bytes) return static_cast<int64_t>(text.find(part));
    const void* found = ::memmem(text.data(), text.size(), part.data(), part.size());
    return found == nullptr ? -1 : static_cast<const char*>(found) - text.data();
}

bool contains(string_view text, string_view part) {
    return find(text, part) >= 0;
}

bool contains_any(string_view text, string_view list) {
    bool is_empty = true;
    for (size_t from = 0, end = 0; from < list.size(); from = end + 1) {
        end = std::min(list.find(',', from), list.size());
        const string_view part = trim_blanks(list.substr(from, end - from));
        if (part.empty()) continue;
        if (contains(text, part)) return true;
        is_empty = false;
    }
    return is_empty;
}

int64_t length(string_view text) {
    return static_cast<int64_t>(text.size());
}

string_view substring(string_view text, int64_t start, int64_t count) {
    if (start < 0 || start > length(text) || count < 0) return {};
    return text.substr(static_cast<size_t>(start), static_cast<size_t>(count));
}

string_view strip_prefix(string_view prefix, string_view text) {
    return text.starts_with(prefix) ? text.substr(prefix.size()) : text;
}

int64_t parse_integer(string_view text, int64_t fallback) {
    return parse_int(trim(text)).value_or(fallback);
}

std::string format_integer(int64_t value) {
    return std::to_string(value);
}

std::string hex_to_ascii(string_view hex) {
    if (hex.size() % 2 != 0) return {};
    std::string out;
    for (const char* pair = hex.data(); pair != hex.data() + hex.size(); pair += 2) {
        uint8_t byte = 0;
        if (std::from_chars(pair, pair + 2, byte, 16).ptr != pair + 2) return {};
        out.push_back(static_cast<char>(byte));
    }
    return out;
}

std::string bytes_to_hex(string_view bytes) {
    std::string out;
    for (const char byte : bytes)
        out += fmt::format("\\x{:02X}", static_cast<uint8_t>(byte));
    return out;
}

}  // namespace

std::vector<Function> string_functions() {
    return {
        row_function<contains>("contains", "Whether the first string contains the second."),
        row_function<contains_any>(
            "contains_any", "Whether the string contains an item of a comma-separated list, or the list is empty."),
        row_function<find>("find", "Byte position of the second string in the first, or -1."),
        row_function<length>("length", "Length of a string in bytes."),
        row_function<substring>("substring", "Part of a string, given its start and length in bytes."),
        row_function<lower>("tolower", "Converts ASCII letters to lowercase."),
        row_function<upper>("toupper", "Converts ASCII letters to uppercase."),
        row_function<trim>("trim", "Removes leading and trailing whitespace."),
        row_function<strip_prefix>("strip_prefix", "Removes the first string from the start of the second."),
        row_function<parse_integer>("atoi", "Parses an integer, or returns the second argument."),
        row_function<format_integer>("itoa", "Formats an integer."),
        row_function<hex_to_ascii>("hex_to_ascii", "Decodes pairs of hexadecimal digits."),
        row_function<bytes_to_hex>("bytes_to_hex", "Writes each byte as a hexadecimal escape."),
    };
}

}  // namespace belfry::pxl
