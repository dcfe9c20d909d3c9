#include "base/ascii.h"

namespace belfry {
namespace {

char lower_letter(char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}
char upper_letter(char c) {
    return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

}  // namespace

std::string lower(std::string_view text) {
    std::string out(text);
    for (char& c : out)
        c = lower_letter(c);
    return out;
}

std::string upper(std::string_view text) {
    std::string out(text);
    for (char& c : out)
        c = upper_letter(c);
    return out;
}

bool equals_ignoring_case(std::string_view a, std::string_view b) {
    if (a.size() != b.size()) return false;
    for (size_t at = 0; at < a.size(); ++at)
        if (a[at] != b[at] && lower_letter(a[at]) != lower_letter(b[at])) return false;
    return true;
}

std::string_view trim_blanks(std::string_view text) {
    const auto is_blank = [](char c) { return c == ' ' || c == '\t'; };
    while (!text.empty() && is_blank(text.front()))
        text.remove_prefix(1);
    while (!text.empty() && is_blank(text.back()))
        text.remove_suffix(1);
    return text;
}

std::string plain_blanks(std::string_view text) {
    constexpr std::pair<std::string_view, char> STAND_INS[] = {
        {"\u00A0", ' '}, {"\u202F", ' '}, {"\u2009", ' '}, {"\u2212", '-'}, {"\u2019", '\''}};
    std::string out(text);
    for (const auto& [odd, plain] : STAND_INS)
        for (size_t at = out.find(odd); at != std::string::npos; at = out.find(odd, at + 1))
            out.replace(at, odd.size(), 1, plain);
    return out;
}

}  // namespace belfry
