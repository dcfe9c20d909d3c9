#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace belfry::capture {

/// Compiles to SSE2 or NEON. Bytes outside ASCII are negative, and a comparison gives 0 or -1 for each byte.
using ByteVector = signed char __attribute__((vector_size(16)));

[[nodiscard]] inline ByteVector load_vector(const char* bytes) {
    ByteVector out;
    std::memcpy(&out, bytes, sizeof out);
    return out;
}

/// One bit for each byte of a comparison's result.
[[nodiscard]] inline uint32_t match_bits(ByteVector matches) {
#if defined(__SSE2__)
    using Chars = char __attribute__((vector_size(16)));
    return static_cast<uint32_t>(__builtin_ia32_pmovmskb128(std::bit_cast<Chars>(matches)));
#else
    const auto gather = [](uint64_t word) { return (word & 0x8040201008040201) * 0x0101010101010101 >> 56; };
    const auto words = std::bit_cast<std::array<uint64_t, 2>>(matches);
    return static_cast<uint32_t>(gather(words[0]) | gather(words[1]) << 8);
#endif
}

/// The index of the first byte from `at` on that `matches` selects in a ByteVector, or the size of the text.
/// The text has at least the size of a vector.
template <typename Matcher>
[[nodiscard, gnu::always_inline]] inline size_t find_byte(std::string_view text, size_t at, Matcher matches) {
    const size_t last = text.size() - sizeof(ByteVector);
    for (; at < last; at += sizeof(ByteVector))
        if (const uint32_t bits = match_bits(matches(load_vector(text.data() + at))))
            return at + static_cast<size_t>(std::countr_zero(bits));
    const uint32_t bits = match_bits(matches(load_vector(text.data() + last))) | 1U << sizeof(ByteVector);
    return at + static_cast<size_t>(std::countr_zero(bits >> (at - last)));
}

}  // namespace belfry::capture
