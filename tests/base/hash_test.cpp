#include "base/hash.h"

#include "base/seeded_hash.h"

#include <doctest/doctest.h>

#include <cstring>
#include <string>

using namespace belfry;

namespace {

/// Said plainly: words of 8 bytes, zeros behind the last byte.
uint64_t plain_hash(std::string bytes, uint64_t seed) {
    __extension__ using Wide = unsigned __int128;
    const auto fold = [](uint64_t a, uint64_t b) {
        const Wide m = static_cast<Wide>(a) * b;
        return static_cast<uint64_t>(m) ^ static_cast<uint64_t>(m >> 64);
    };
    constexpr uint64_t K0 = 0xa0761d6478bd642fULL;
    constexpr uint64_t K1 = 0xe7037ed1a0b428dbULL;
    const size_t size = bytes.size();
    uint64_t h = seed ^ (size * 0x9E3779B97F4A7C15ULL);
    bytes.resize(size / 16 * 16 + 16);
    uint64_t words[2] = {};
    for (size_t at = 0;; at += 16) {
        std::memcpy(words, bytes.data() + at, 16);
        if (at + 16 > size) return fold(words[0] ^ K1, fold(words[1] ^ K0, h ^ K1));
        h = fold(words[0] ^ K0, words[1] ^ h);
    }
}

}  // namespace

TEST_CASE("a hash is what it ever was, for texts of any length") {
    CHECK(hash64("") == plain_hash("", 0));
    std::string text;
    for (int length = 0; length <= 70; ++length) {
        CAPTURE(length);
        const std::string exact(text);  // a read beyond its end is one that a sanitizer sees
        CHECK(hash64(exact) == plain_hash(text, 0));
        CHECK(hash64(exact, 7) == plain_hash(text, 7));
        text += static_cast<char>(200 + 31 * length);
    }
}

TEST_CASE("a 128-bit hash is the 64-bit hashes of its two seeds") {
    std::string text;
    for (uint64_t size = 0; size < 70; text += static_cast<char>(37 * size++))
        CHECK(belfry::hash128(text, {size, 7}) == belfry::Hash128{belfry::hash64(text, size), belfry::hash64(text, 7)});
}
