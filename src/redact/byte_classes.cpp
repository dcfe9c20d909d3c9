#include "redact/byte_classes.h"

#include <algorithm>
#include <array>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace belfry::redact {
#if defined(__x86_64__)
namespace {

/// By bit of ByteClasses, except that the last two are the parts of a number. The bytes of one set share their high nibble.
constexpr std::string_view BYTE_SETS[] = {
    "@", "%$", "\\", "/", "", "", ByteClasses::NUMBER_BYTES.substr(0, 10), ByteClasses::NUMBER_BYTES.substr(10)};

/// For each value of a nibble, the sets that have a byte with it.
constexpr std::array<uint8_t, 16> sets_by_nibble(int shift) {
    std::array<uint8_t, 16> sets{};
    for (size_t bit = 0; bit < std::size(BYTE_SETS); ++bit)
        for (const char c : BYTE_SETS[bit])
            sets[c >> shift & 0xf] |= static_cast<uint8_t>(1 << bit);
    return sets;
}

[[gnu::target("avx2")]] inline __m256i look_up_nibbles(const std::array<uint8_t, 16>& table, __m256i nibbles) {
    const __m128i half = _mm_loadu_si128(reinterpret_cast<const __m128i*>(table.data()));
    return _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(half), nibbles);  // 0 for a byte outside ASCII
}

/// The text is at least one vector long.
[[gnu::target("avx2")]] ByteClasses classify_avx2(std::string_view text) {
    static constexpr std::array<uint8_t, 16> BY_LOW = sets_by_nibble(0);
    static constexpr std::array<uint8_t, 16> BY_HIGH = sets_by_nibble(4);
    __m256i all_bytes = _mm256_setzero_si256();
    __m256i all_sets = _mm256_setzero_si256();
    uint64_t in_number = 0;  // a bit for each of the last 64 bytes
    uint64_t long_runs = 0;
    for (size_t end = 0, step = sizeof(__m256i); step > 0; step = std::min(step, text.size() - end)) {
        end += step;
        const __m256i bytes = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(text.data() + end) - 1);
        const __m256i sets = look_up_nibbles(BY_LOW, bytes) &
                             look_up_nibbles(BY_HIGH, _mm256_srli_epi16(bytes, 4) & _mm256_set1_epi8(0xf));
        all_bytes |= bytes;
        all_sets |= sets;
        const auto number = static_cast<uint32_t>(_mm256_movemask_epi8(sets | _mm256_add_epi8(sets, sets)));
        in_number = in_number >> step | uint64_t{number} << 32;
        uint64_t runs = in_number & in_number >> 1;
        runs &= runs >> 2;
        runs &= runs >> 4;
        long_runs |= runs & runs >> (ByteClasses::LONG_NUMBER_BYTES_MIN - 8);
    }
    auto bits = static_cast<uint64_t>(all_sets[0] | all_sets[1] | all_sets[2] | all_sets[3]);
    bits |= bits >> 32;
    bits |= bits >> 16;
    bits = (bits | bits >> 8) % ByteClasses::LONG_NUMBER;
    if (long_runs != 0) bits |= ByteClasses::LONG_NUMBER;
    if (_mm256_movemask_epi8(all_bytes) != 0) bits |= ByteClasses::NON_ASCII;
    return {static_cast<uint16_t>(bits)};
}

}  // namespace

ByteClasses ByteClasses::of(std::string_view text) {
    if (!__builtin_cpu_supports("avx2")) return {};
    if (text.size() >= sizeof(__m256i)) return classify_avx2(text);
    std::array<char, sizeof(__m256i)> padded{};
    std::ranges::copy(text, padded.begin());
    return classify_avx2({padded.data(), padded.size()});
}
#else
ByteClasses ByteClasses::of(std::string_view /*text*/) {
    return {};
}
#endif

}  // namespace belfry::redact
