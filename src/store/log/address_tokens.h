#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::store {

/// What identifies an IPv4 address even if a substring search cuts it at either end: the last digit of the first octet, the two
/// middle octets, and the leading digits of the last one. Any text of that shape counts, whatever surrounds it.
struct AddressToken {
    static constexpr unsigned DIGITS_MAX = 3;

    uint64_t packed = 0;       // four bits per character
    unsigned last_digits = 0;  // of the last octet: 1 to DIGITS_MAX

    /// With at most so many digits of the last octet.
    [[nodiscard]] AddressToken truncated(unsigned digits) const {
        return last_digits <= digits ? *this : AddressToken{packed >> 4 * (last_digits - digits), digits};
    }
    [[nodiscard]] AddressToken followed_by(char digit) const {
        return {packed << 4 | static_cast<uint64_t>(digit - '0' + 1), last_digits + 1};
    }
};

/// Appends the tokens of `text`, including overlapping ones.
void find_address_tokens(std::string_view text, std::vector<AddressToken>& out);

}  // namespace belfry::store
