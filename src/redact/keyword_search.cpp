#include "redact/keyword_search.h"

#include "redact/text.h"

#include <bit>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace belfry::redact {
namespace {

bool keyword_accepts(char wanted, char c) {
    return wanted == (is_capital(c) ? c | 0x20 : c) || (wanted == ' ' && c == '+');
}

}  // namespace

KeywordSearch::KeywordSearch(std::vector<Keyword> keywords) : keywords_(std::move(keywords)) {
    using Prefix = std::array<uint32_t, PREFIX_BYTES>;  // for each position, a set of five-bit values
    std::array<Prefix, 8> accepted{};
    std::ranges::stable_sort(keywords_, {}, [](const Keyword& one) { return std::min(one.text.size(), PREFIX_BYTES); });
    for (size_t index = 0; index < keywords_.size(); ++index) {
        const std::string& text = keywords_[index].text;
        const auto for_each_byte = [&](const auto& visit) {
            for (size_t at = 0; at < PREFIX_BYTES; ++at)
                for (size_t byte = 0; byte < 256; ++byte)
                    if (at >= text.size() || keyword_accepts(text[at], static_cast<char>(byte))) visit(at, byte);
        };
        Prefix own{};
        for_each_byte([&](size_t at, size_t byte) { own[at] |= 1U << byte % 32; });
        const auto added_false_positives = [&](const Prefix& bucket) {
            int before = 1;
            int after = 1;
            for (size_t at = 0; at < PREFIX_BYTES; ++at) {
                before *= std::popcount(bucket[at]);
                after *= std::popcount(bucket[at] | own[at]);
            }
            return after - before;
        };
        const auto best = std::ranges::min_element(accepted, {}, added_false_positives);
        const uint32_t bucket = 1U << (best - accepted.begin());
        for_each_byte([&](size_t at, size_t byte) {
            (*best)[at] |= own[at];
            buckets_[at][byte % 32] |= static_cast<uint8_t>(bucket);
            buckets_by_byte_[byte] |= bucket << 8 * at;
            keyword_sets_[at][byte] |= uint64_t{1} << index % 64;
        });
    }
}

inline uint64_t KeywordSearch::candidates(const char* prefix) const {
    const auto set = [&](size_t at) { return keyword_sets_[at][static_cast<uint8_t>(prefix[at])]; };
    return set(0) & set(1) & set(2) & set(3);
}

uint32_t KeywordSearch::tags_at(std::string_view text, size_t at, uint64_t candidates) const {
    uint32_t tags = 0;
    for (; candidates != 0; candidates &= candidates - 1) {
        for (auto index = static_cast<size_t>(std::countr_zero(candidates)); index < keywords_.size(); index += 64) {
            const Keyword& keyword = keywords_[index];
            const size_t end = at + keyword.text.size();
            if (end > text.size() || !std::equal(keyword.text.begin(), keyword.text.end(), &text[at], keyword_accepts))
                continue;
            const bool is_word = (at == 0 || !is_letter(text[at - 1])) && (end == text.size() || !is_letter(text[end]));
            if (is_word || !keyword.is_word) tags |= keyword.tags;
        }
    }
    return tags;
}

// The shift-and algorithm.
KeywordSearch::Hit KeywordSearch::find_portable(std::string_view text, size_t from) const {
    uint32_t state = 0;
    for (size_t last = from; last < text.size() + PREFIX_BYTES - 1; ++last) {
        state = (state << 8 | 0xff) & buckets_by_byte_[last < text.size() ? static_cast<uint8_t>(text[last]) : 0];
        if (state >> 24 == 0) [[likely]]
            continue;
        const size_t at = last + 1 - PREFIX_BYTES;
        const uint64_t set = last < text.size() ? candidates(&text[at]) : UINT64_MAX;
        if (const uint32_t tags = set == 0 ? 0 : tags_at(text, at, set)) return {at, tags};
    }
    return {};
}

#if defined(__x86_64__)
[[gnu::target("avx2")]] KeywordSearch::Hit KeywordSearch::find_avx2(std::string_view text, size_t from) const {
    constexpr size_t WINDOW_BYTES = sizeof(__m256i) + PREFIX_BYTES - 1;
    for (size_t begin = from; begin + 1 < text.size(); begin += sizeof(__m256i)) {
        // The last window overlaps the previous one, which is faster than padding it.
        uint32_t unseen = UINT32_MAX;
        if (text.size() - begin < WINDOW_BYTES && text.size() >= WINDOW_BYTES) {
            if (text.size() - begin < PREFIX_BYTES) return find_portable(text, begin);
            unseen <<= begin - (text.size() - WINDOW_BYTES);
            begin = text.size() - WINDOW_BYTES;
        }
        const char* window = &text[begin];
        std::array<char, 2 * sizeof(__m256i)> padded;
        if (text.size() < WINDOW_BYTES) [[unlikely]] {
            padded = {};
            text.copy(padded.data(), WINDOW_BYTES, begin);
            window = padded.data();
        }
        __m256i buckets = _mm256_set1_epi8(-1);
#pragma GCC unroll 4
        for (size_t at = 0; at < PREFIX_BYTES; ++at) {
            const __m256i bytes = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(window + at));
            const auto* halves = reinterpret_cast<const __m128i*>(buckets_[at].data());
            // A shuffle gives 0 for a byte outside ASCII, which no keyword has, but which may follow a short one.
            const __m256i index = at < 2 ? bytes : bytes & _mm256_set1_epi8(0xf);
            const __m256i low = _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(_mm_loadu_si128(halves)), index);
            const __m256i high = _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(_mm_loadu_si128(halves + 1)), index);
            buckets &= _mm256_blendv_epi8(low, high, _mm256_slli_epi16(bytes, 3));
        }
        auto bits = ~static_cast<uint32_t>(_mm256_movemask_epi8(_mm256_cmpeq_epi8(buckets, _mm256_setzero_si256())));
        for (bits &= unseen; bits != 0; bits &= bits - 1) {
            const auto offset = static_cast<size_t>(std::countr_zero(bits));
            const uint64_t set = candidates(window + offset);
            if (const uint32_t tags = set == 0 ? 0 : tags_at(text, begin + offset, set)) return {begin + offset, tags};
        }
    }
    return {};
}
#endif

KeywordSearch::Hit KeywordSearch::find(std::string_view text, size_t from) const {
#if defined(__x86_64__)
    constexpr size_t VECTOR_BYTES_MIN = 16;  // for fewer, padding costs more than it saves
    if (text.size() >= from + VECTOR_BYTES_MIN && __builtin_cpu_supports("avx2")) return find_avx2(text, from);
#endif
    return find_portable(text, from);
}

}  // namespace belfry::redact
