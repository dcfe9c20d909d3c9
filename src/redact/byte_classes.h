#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::redact {

/// The kinds of bytes that a text may contain. A redaction rule is skipped if the text lacks those that it looks for.
/// The classes of a text also hold for any part of it.
struct ByteClasses {
    static constexpr uint16_t AT_SIGN = 1 << 0;
    static constexpr uint16_t PERCENT_OR_DOLLAR = 1 << 1;
    static constexpr uint16_t BACKSLASH = 1 << 2;
    static constexpr uint16_t SLASH = 1 << 3;
    static constexpr uint16_t LONG_NUMBER = 1 << 6;  // a run of `NUMBER_BYTES`, as in a card number
    static constexpr uint16_t NON_ASCII = 1 << 7;

    static constexpr std::string_view NUMBER_BYTES = "0123456789 -+";
    static constexpr size_t LONG_NUMBER_BYTES_MIN = 13;

    uint16_t bits = UINT16_MAX;

    /// One pass with AVX2. Other processors get all classes, so that each rule does its own search.
    [[nodiscard]] static ByteClasses of(std::string_view text);
    [[nodiscard]] bool may_have(uint16_t classes) const { return (bits & classes) != 0; }
};

}  // namespace belfry::redact
