#include "base/hex.h"

#include <doctest/doctest.h>

using belfry::hex_decode;
using belfry::hex_encode;

TEST_CASE("every byte survives hexadecimal encoding, also when it is decoded in place") {
    std::string bytes;
    for (int byte = 0; byte < 256; ++byte)
        bytes += static_cast<char>(byte);
    std::string text = hex_encode(bytes);
    CHECK(text.ends_with("fdfeff"));
    REQUIRE(hex_decode(text, text.data()));
    CHECK(text.starts_with(bytes));
}

TEST_CASE("hexadecimal digits may be upper case, but not invalid or unpaired") {
    std::string out(2, '\0');
    CHECK(hex_decode("4A6b", out.data()));
    CHECK(out == "Jk");
    for (const char* invalid : {"4g", "G4", "/0", "0:", "@0", "0`", "414"})
        CHECK_FALSE(hex_decode(invalid, out.data()));
}
