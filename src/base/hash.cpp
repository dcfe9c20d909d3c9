#include "base/hash.h"

#include "base/bytes.h"
#include "base/seeded_hash.h"

#if defined(__x86_64__)
#include <nmmintrin.h>
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#endif

namespace belfry {
namespace {

uint64_t fold(uint64_t a, uint64_t b) {
    __extension__ using Wide = unsigned __int128;
    const Wide m = static_cast<Wide>(a) * b;
    return static_cast<uint64_t>(m) ^ static_cast<uint64_t>(m >> 64);
}

/// Fewer than 8 bytes as a word, without the call that a copy of a variable length is.
uint64_t short_word(const char* p, size_t n) {
    if (n >= 4) return get_le<uint32_t>(p) | uint64_t{get_le<uint32_t>(p + n - 4)} >> (8 * (8 - n)) << 32;
    const auto byte = [&](size_t i) { return uint64_t{static_cast<uint8_t>(p[i])} << (8 * i); };
    return n == 0 ? 0 : byte(0) | byte(n / 2) | byte(n - 1);
}

constexpr uint64_t K0 = 0xa0761d6478bd642fULL;  // odd constants with balanced bits, as wyhash uses
constexpr uint64_t K1 = 0xe7037ed1a0b428dbULL;

template <size_t SEEDS>
std::array<uint64_t, SEEDS> hash_with_each(std::string_view bytes, std::array<uint64_t, SEEDS> hashes) {
    const char* p = bytes.data();
    size_t n = bytes.size();
    for (uint64_t& h : hashes)
        h ^= n * 0x9E3779B97F4A7C15ULL;
    for (; n >= 16; p += 16, n -= 16) {
#pragma GCC unroll 2
        for (uint64_t& h : hashes)
            h = fold(get_le<uint64_t>(p) ^ K0, get_le<uint64_t>(p + 8) ^ h);
    }
    uint64_t a = 0;
    uint64_t b = 0;
    if (n >= 8) {
        a = get_le<uint64_t>(p);
        if (n > 8) b = get_le<uint64_t>(p + n - 8) >> (8 * (16 - n));
    } else if (n > 0 && bytes.size() >= 16) {
        a = get_le<uint64_t>(p + n - 8) >> (8 * (8 - n));
    } else {
        a = short_word(p, n);
    }
    for (uint64_t& h : hashes)
        h = fold(a ^ K1, fold(b ^ K0, h ^ K1));
    return hashes;
}

std::array<uint32_t, 256> make_crc_table() {
    std::array<uint32_t, 256> table{};
    for (uint32_t i = 0; i < 256; i++) {
        uint32_t c = i;
        for (int k = 0; k < 8; k++)
            c = (c & 1) ? (c >> 1) ^ 0x82f63b78U : c >> 1;
        table[i] = c;
    }
    return table;
}

uint32_t crc32c_table(std::string_view bytes, uint32_t crc) {
    static const std::array<uint32_t, 256> table = make_crc_table();
    for (const char c : bytes)
        crc = table[(crc ^ static_cast<uint8_t>(c)) & 255] ^ (crc >> 8);
    return crc;
}

#if defined(__x86_64__)
__attribute__((target("sse4.2"))) uint32_t crc32c_sse42(std::string_view bytes, uint32_t crc) {
    const char* p = bytes.data();
    size_t n = bytes.size();
    uint64_t wide = crc;
    for (; n >= 8; p += 8, n -= 8)
        wide = _mm_crc32_u64(wide, get_le<uint64_t>(p));
    auto narrow_crc = static_cast<uint32_t>(wide);
    for (; n > 0; p++, n--)
        narrow_crc = _mm_crc32_u8(narrow_crc, static_cast<uint8_t>(*p));
    return narrow_crc;
}
#elif defined(__aarch64__)
__attribute__((target("+crc"))) uint32_t crc32c_arm(std::string_view bytes, uint32_t crc) {
    const char* p = bytes.data();
    size_t n = bytes.size();
    for (; n >= 8; p += 8, n -= 8)
        crc = __crc32cd(crc, get_le<uint64_t>(p));
    for (; n > 0; p++, n--)
        crc = __crc32cb(crc, static_cast<uint8_t>(*p));
    return crc;
}
#endif

}  // namespace

uint64_t hash64(std::string_view bytes, uint64_t seed) {
    return hash_with_each<1>(bytes, {seed})[0];
}

Hash128 hash128(std::string_view bytes, Hash128 seeds) {
    const auto [low, high] = hash_with_each<2>(bytes, {seeds.low, seeds.high});
    return {low, high};
}

Hash128 hash128(std::string_view bytes) {
    return hash128(bytes, {0, 0x2545F4914F6CDD1DULL});
}

uint32_t crc32c(std::string_view bytes, uint32_t crc) {
    crc = ~crc;
#if defined(__x86_64__)
    static const bool hardware = __builtin_cpu_supports("sse4.2");
    if (hardware) return ~crc32c_sse42(bytes, crc);
#elif defined(__aarch64__)
    static const bool hardware = (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;  // optional in ARMv8.0
    if (hardware) return ~crc32c_arm(bytes, crc);
#endif
    return ~crc32c_table(bytes, crc);
}

}  // namespace belfry
