#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry {

/// Two lower-case digits for each element of a sized range of bytes.
template <typename Bytes>
[[nodiscard]] std::string hex_encode(const Bytes& bytes) {
    constexpr const char* digits = "0123456789abcdef";
    std::string out(2 * bytes.size(), '\0');
    char* next = out.data();
    for (const auto byte : bytes) {
        *next++ = digits[static_cast<uint8_t>(byte) / 16];
        *next++ = digits[static_cast<uint8_t>(byte) % 16];
    }
    return out;
}

/// 0 to 15 for a hexadecimal digit in either case; -1 for any other character.
[[nodiscard]] constexpr int hex_digit_value(char c) {
    if (c >= '0' && c <= '9') return c - '0';
    if (c >= 'a' && c <= 'f') return c - 'a' + 10;
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

/// Writes one byte for each pair of digits to `out`, which may be `digits.data()`. False at the first invalid or unpaired digit.
[[nodiscard]] inline bool hex_decode(std::string_view digits, char* out) {
    for (size_t at = 0; at + 1 < digits.size(); at += 2) {
        const int high = hex_digit_value(digits[at]);
        const int low = hex_digit_value(digits[at + 1]);
        if (high < 0 || low < 0) return false;
        *out++ = static_cast<char>(high << 4 | low);
    }
    return digits.size() % 2 == 0;
}

}  // namespace belfry
