#pragma once

#include <cstdint>
#include <string>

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

}  // namespace belfry
