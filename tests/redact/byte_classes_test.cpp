#include "redact/byte_classes.h"

#include <doctest/doctest.h>

#include <random>

using belfry::redact::ByteClasses;

namespace {

uint16_t classes_by_definition(std::string_view text) {
    uint16_t bits = 0;
    size_t run = 0;
    for (const char c : text) {
        if (c == '@') bits |= ByteClasses::AT_SIGN;
        if (c == '%' || c == '$') bits |= ByteClasses::PERCENT_OR_DOLLAR;
        if (c == '\\') bits |= ByteClasses::BACKSLASH;
        if (c == '/') bits |= ByteClasses::SLASH;
        if (static_cast<uint8_t>(c) >= 0x80) bits |= ByteClasses::NON_ASCII;
        run = ByteClasses::NUMBER_BYTES.find(c) == std::string_view::npos ? 0 : run + 1;
        if (run >= ByteClasses::LONG_NUMBER_BYTES_MIN) bits |= ByteClasses::LONG_NUMBER;
    }
    return bits;
}

void check_classes(std::string_view text) {
    const uint16_t found = ByteClasses::of(text).bits;
    const bool is_supported = ByteClasses::of("").bits == 0;
    REQUIRE_MESSAGE(found == (is_supported ? classes_by_definition(text) : ByteClasses().bits), text);
}

}  // namespace

TEST_CASE("byte classes are found for every byte at any position") {
    std::mt19937 random(1);
    for (int byte = 0; byte < 256; ++byte) {
        for (size_t size = 1; size <= 100; ++size) {
            std::string text(size, 'x');
            text[random() % size] = static_cast<char>(byte);
            check_classes(text);
        }
    }
}

TEST_CASE("a long number is found across the boundaries of vectors, and a shorter one is not") {
    for (const std::string_view number : {"4111 1111-11", "+4111 1111-11", "9876543210123"})
        for (size_t before = 0; before <= 70; ++before)
            for (size_t after = 0; after <= 40; ++after)
                check_classes(std::string(before, 'x').append(number).append(after, 'x'));
}
