#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace belfry {

[[nodiscard]] inline bool is_ascii(std::string_view text) {
    return std::all_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

// Only the letters of ASCII have cases here, whatever the locale; all other bytes stay as they are.

[[nodiscard]] std::string lower(std::string_view text);
[[nodiscard]] std::string upper(std::string_view text);
[[nodiscard]] bool equals_ignoring_case(std::string_view a, std::string_view b);
/// Without the spaces and tabs at both ends. Valid as long as `text`.
[[nodiscard]] std::string_view trim_blanks(std::string_view text);
/// What word processors and spreadsheets put in the place of a blank, a minus or an apostrophe, as ASCII again.
[[nodiscard]] std::string plain_blanks(std::string_view text);

}  // namespace belfry
