#pragma once

#include "base/utf8.h"

#include <string_view>

namespace belfry::model {

/// The length of the character at the start of `text` if the name of a log field may contain it, otherwise 0. Names consist of
/// underscores, digits and the letters of any script, but not of the punctuation and spaces that word processors insert.
[[nodiscard]] inline size_t field_name_character(std::string_view text) {
    if (text.empty()) return 0;
    const char c = text[0];
    if (static_cast<unsigned char>(c) < 0x80)
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ? 1 : 0;
    const size_t length = utf8_length(text);
    const uint32_t code = length == 0 ? 0 : utf8_code_point(text.substr(0, length));
    const bool is_symbol = code < 0xC0 || code == 0xD7 || code == 0xF7 || (code >= 0x2000 && code < 0x3040) ||
                           (code >= 0xFE00 && code < 0x20000);
    return is_symbol ? 0 : length;
}

}  // namespace belfry::model
