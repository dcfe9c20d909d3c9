#pragma once

#include "base/bytes.h"

#include <algorithm>
#include <cstring>
#include <string_view>

namespace belfry::table {

// Most cells and header fields are so short that a call of memcmp or memcpy costs more than its work. These functions use
// two overlapping words instead.

[[nodiscard, gnu::always_inline]] inline bool same_text(std::string_view a, std::string_view b) {
    const size_t size = a.size();
    if (size != b.size()) return false;
    const auto same_ends = [&]<typename Word>(Word) {
        const size_t last = size - sizeof(Word);
        return get_le<Word>(a.data()) == get_le<Word>(b.data()) &&
               get_le<Word>(a.data() + last) == get_le<Word>(b.data() + last);
    };
    if (size >= 8) return same_ends(uint64_t{}) && (size <= 16 || a == b);
    if (size >= 4) return same_ends(uint32_t{});
    return size >= 2 ? same_ends(uint16_t{}) : size == 0 || a[0] == b[0];
}

/// Returns the end of the copy.
[[gnu::always_inline]] inline char* copy_text(std::string_view text, char* out) {
    const size_t size = text.size();
    const auto copy_ends = [&](size_t width) __attribute__((always_inline)) {
        std::memcpy(out, text.data(), width);
        std::memcpy(out + size - width, text.data() + size - width, width);
        return out + size;
    };
    if (size > 32 || size < 2) return std::copy(text.begin(), text.end(), out);
    if (size >= 8) return size >= 16 ? copy_ends(16) : copy_ends(8);
    return size >= 4 ? copy_ends(4) : copy_ends(2);
}

}  // namespace belfry::table
