#pragma once

#include "base/bytes.h"

#include <string_view>

namespace belfry {

/// The number of leading bytes that are ASCII and need no escape in a JSON string.
[[nodiscard]] inline size_t json_plain_prefix(std::string_view text) {
    // Subtraction sets the high bit of a byte that is less than the subtrahend.
    const auto is_plain_word = [&](size_t at) {
        constexpr uint64_t ONES = 0x0101010101010101;
        const auto word = get_le<uint64_t>(text.data() + at);
        const uint64_t special =
            word | (word - ONES * 0x20) | ((word ^ ONES * '"') - ONES) | ((word ^ ONES * '\\') - ONES);
        return (special & ONES * 0x80) == 0;
    };
    size_t at = 0;
    while (at + 8 <= text.size() && is_plain_word(at))
        at += 8;
    if (at != 0 && at + 8 > text.size() && is_plain_word(text.size() - 8)) return text.size();
    const auto is_plain = [](unsigned char c) { return c >= 0x20 && c < 0x80 && c != '"' && c != '\\'; };
    while (at < text.size() && is_plain(static_cast<unsigned char>(text[at])))
        ++at;
    return at;
}

}  // namespace belfry
