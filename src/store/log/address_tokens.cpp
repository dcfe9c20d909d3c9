#include "store/log/address_tokens.h"

#include <array>
#include <bit>
#include <cstring>

namespace belfry::store {
namespace {

using ByteVector = uint8_t __attribute__((vector_size(16)));

/// Appends the token whose first dot is at `at`, if there is one. `at` is not 0.
void read_address_token(std::string_view text, size_t at, std::vector<AddressToken>& out) {
    constexpr uint64_t DOT = 15;
    const auto has_digit = [&](size_t i) { return i < text.size() && text[i] >= '0' && text[i] <= '9'; };
    if (!has_digit(at - 1)) return;
    AddressToken token = AddressToken().followed_by(text[at - 1]);
    for (int octet = 1; octet < 4; ++octet) {
        if (!has_digit(at + 1) || text[at] != '.') return;
        token = {token.packed << 4 | DOT, 0};
        for (++at; token.last_digits < AddressToken::DIGITS_MAX && has_digit(at); ++at)
            token = token.followed_by(text[at]);
    }
    out.push_back(token);
}

}  // namespace

// All ingested text passes through here, so candidates are found 16 bytes at a time: a dot with two more at an octet's distance.
void find_address_tokens(std::string_view text, std::vector<AddressToken>& out) {
    constexpr size_t LOOKAHEAD = 8;
    constexpr uint64_t LOW_BITS = 0x0101010101010101;
    size_t at = 1;
    const auto dots = [&](size_t offset) {
        ByteVector bytes;
        std::memcpy(&bytes, text.data() + at + offset, sizeof bytes);
        return bytes == '.';
    };
    for (; at + sizeof(ByteVector) + LOOKAHEAD <= text.size(); at += sizeof(ByteVector)) {
        const auto second = dots(2) | dots(3) | dots(4);
        const auto third = (dots(2) & dots(4)) | dots(5) | dots(6) | dots(7) | dots(8);
        const auto halves = std::bit_cast<std::array<uint64_t, 2>>(dots(0) & second & third);
        if ((halves[0] | halves[1]) == 0) continue;
        for (size_t half = 0; half < halves.size(); ++half)
            for (uint64_t bits = halves[half] & LOW_BITS; bits != 0; bits &= bits - 1)
                read_address_token(text, at + 8 * half + static_cast<size_t>(std::countr_zero(bits)) / 8, out);
    }
    for (; at < text.size(); ++at)
        read_address_token(text, at, out);
}

}  // namespace belfry::store
