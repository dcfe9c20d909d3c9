#include "ingest/traces/secret_prefilter.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "ingest/traces/encoded_secrets.h"
#include "ingest/traces/span_rules.h"

#include <algorithm>
#include <array>
#include <bit>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace belfry::ingest {
namespace {

/// Every match of the patterns of SpanRules and capture::Redactor contains one of these, or user info.
constexpr std::string_view KEYWORDS[] = {"authorization",
                                         "cookie",
                                         "pass",
                                         "secret",
                                         "key",
                                         "token",
                                         "pwd",
                                         "sig=",
                                         "signature=",
                                         "identified",
                                         "eyj",
                                         "bearer",
                                         "basic",
                                         "ghp_",
                                         "gho_",
                                         "ghu_",
                                         "ghs_",
                                         "ghr_",
                                         "github_pat_",
                                         "glpat-",
                                         "xox",
                                         "akia",
                                         "asia",
                                         "aiza",
                                         "sk-",
                                         "k_live",
                                         "k_test",
                                         "bf_",
                                         "auth ",
                                         "auth2 ",
                                         "setuser",
                                         "jsessionid=",
                                         "curl ",
                                         "curl\"",
                                         "mysql",
                                         "credential",
                                         "hooks",
                                         "auth\"",
                                         "jwt",
                                         "otp",
                                         "pin\"",
                                         "\"pw\"",
                                         "cvv",
                                         "cvc",
                                         "session_id\"",
                                         "sessionid\"",
                                         "telegram",
                                         "auth:",
                                         "auth'",
                                         "auth\\",
                                         "options_auth",
                                         "options.auth",
                                         "csrf",
                                         "pin\\",
                                         "session_id\\",
                                         "sessionid\\",
                                         "session_ids",
                                         "sessionids",
                                         "session_id>",
                                         "sessionid>",
                                         "session_id:",
                                         "sessionid:",
                                         "session_id\r",
                                         "samlresponse",
                                         "assertion",
                                         "verifier",
                                         "sessid",
                                         "_pw",
                                         "auth-pw",
                                         "otpcode",
                                         "otpattempt",
                                         "bindpw",
                                         "rootpw",
                                         "adminpw",
                                         "userpw",
                                         "backupcode",
                                         "backup_code",
                                         "recoverycode",
                                         "recovery_code",
                                         "mfacode",
                                         "mfa_code",
                                         "factorcode",
                                         "factor_code",
                                         "verificationcode",
                                         "verification_code",
                                         "session\""};
constexpr size_t TRIGRAM_BYTES = 3;
constexpr size_t CARD_DIGITS_MIN = ByteClasses::LONG_NUMBER_BYTES_MIN;

/// Five bits of each of the first three bytes, which ignores case.
constexpr uint32_t trigram_of(uint32_t little_endian) {
    return (((little_endian & 0x1f1f1f) * 0x9e3779b1U) >> 19);
}

/// For each hash of three bytes, the five bits of the byte that follows them in a keyword, or one of these.
constexpr uint8_t NO_KEYWORD = 0;
constexpr uint8_t ANY_BYTE = 0xff;
constexpr uint8_t fourth_of(char c) {
    return static_cast<uint8_t>((c & 0x1f) | 0x20);
}
constexpr auto TRIGRAMS = [] {
    std::array<uint8_t, size_t{1} << 13> table{};
    for (const std::string_view word : KEYWORDS) {
        uint8_t& entry = table[trigram_of(static_cast<uint32_t>(word[0] | word[1] << 8 | word[2] << 16))];
        const uint8_t fourth = word.size() > TRIGRAM_BYTES ? fourth_of(word[TRIGRAM_BYTES]) : ANY_BYTE;
        entry = entry == NO_KEYWORD || entry == fourth ? fourth : ANY_BYTE;
    }
    return table;
}();

/// For each of the first two bytes of a text, by its five low bits, the keywords that it allows, by their index modulo 64.
constexpr auto KEYWORD_SETS = [] {
    std::array<std::array<uint64_t, 32>, 2> sets{};
    for (size_t index = 0; index < std::size(KEYWORDS); ++index)
        for (size_t at = 0; at < sets.size(); ++at)
            sets[at][KEYWORDS[index][at] & 0x1f] |= uint64_t{1} << index % 64;
    return sets;
}();

/// These occur in random text too often, and count only at the end of a name.
bool continues_abbreviation(std::string_view word, std::string_view rest) {
    if (word == "key") return rest.starts_with("word") || rest.starts_with("frame");  // of HTML and CSS
    if (word != "jwt" && word != "otp" && word != "cvv" && word != "cvc" && word != "_pw") return false;
    if (!rest.empty() && (rest[0] | 0x20) == 's') rest.remove_prefix(1);
    return !rest.empty() && std::isalpha(static_cast<unsigned char>(rest[0])) != 0;
}

bool starts_with_keyword(std::string_view text) {
    for (uint64_t set = KEYWORD_SETS[0][text[0] & 0x1f] & KEYWORD_SETS[1][text[1] & 0x1f]; set != 0; set &= set - 1) {
        for (auto index = static_cast<size_t>(std::countr_zero(set)); index < std::size(KEYWORDS); index += 64) {
            const std::string_view word = KEYWORDS[index];
            if (equals_ignoring_case(text.substr(0, word.size()), word) &&
                !continues_abbreviation(word, text.substr(word.size())))
                return true;
        }
    }
    return false;
}

bool has_keyword(std::string_view text) {
    if (text.size() < TRIGRAM_BYTES) return false;
    const char* const last = text.data() + text.size() - TRIGRAM_BYTES;
    const auto entry_at = [](const char* at) { return TRIGRAMS[trigram_of(get_le<uint32_t>(at))]; };
    for (const char* at = text.data(); at < last; ++at) {
        while (last - at > 4 && (entry_at(at) | entry_at(at + 1) | entry_at(at + 2) | entry_at(at + 3)) == NO_KEYWORD)
            at += 4;
        const uint8_t entry = entry_at(at);
        if (entry != ANY_BYTE && entry != fourth_of(at[TRIGRAM_BYTES])) continue;
        if (starts_with_keyword({at, last + TRIGRAM_BYTES})) return true;
    }
    const uint32_t end = get_le<uint16_t>(last) | uint32_t{get_le<uint8_t>(last + 2)} << 16;
    return TRIGRAMS[trigram_of(end)] == ANY_BYTE && starts_with_keyword({last, TRIGRAM_BYTES});
}

constexpr auto NUMBER_BYTES = [] {
    std::array<bool, 256> table{};
    for (const char c : ByteClasses::NUMBER_BYTES)
        table[static_cast<uint8_t>(c)] = true;
    return table;
}();

/// A card number spans at least 13 bytes, so it is enough to examine the surroundings of every 13th.
bool has_card(std::string_view text) {
    const auto in_number = [](char c) { return NUMBER_BYTES[static_cast<uint8_t>(c)]; };
    constexpr size_t HALF = CARD_DIGITS_MIN / 2;
    for (size_t at = CARD_DIGITS_MIN - 1; at < text.size(); at += CARD_DIGITS_MIN) {
        // A long enough run also covers one of two more bytes. Testing all three at once saves branch mispredictions.
        const char after = text[std::min(at + HALF, text.size() - 1)];
        if (!(in_number(text[at]) & (in_number(text[at - HALF]) | in_number(after)))) continue;
        size_t begin = at;
        while (begin > 0 && in_number(text[begin - 1]))
            --begin;
        while (at < text.size() && in_number(text[at]))
            ++at;
        const std::string_view run = text.substr(begin, at - begin);
        if (run.size() >= CARD_DIGITS_MIN && (run.find('+') != run.npos || find_card(run, 0, "card"))) return true;
    }
    return false;
}

#if defined(__x86_64__)
constexpr size_t PREFIX_BYTES = 4;
constexpr size_t WINDOW_BYTES = sizeof(__m256i) + PREFIX_BYTES - 1;

/// The keywords in eight buckets, as in Hyperscan's Teddy algorithm. For each byte of a prefix, by its five low bits, the
/// buckets that allow it. A keyword joins the bucket where it adds the fewest false positives.
constexpr auto PREFIX_BUCKETS = [] {
    std::array<std::array<uint32_t, PREFIX_BYTES>, 8> allowed{};
    for (const std::string_view word : KEYWORDS) {
        const auto bits_at = [&](size_t at) { return at < word.size() ? 1U << (word[at] & 0x1f) : UINT32_MAX; };
        auto& best = *std::ranges::min_element(allowed, {}, [&](const auto& bucket) {
            int before = 1;
            int after = 1;
            for (size_t at = 0; at < PREFIX_BYTES; ++at) {
                before *= std::popcount(bucket[at]);
                after *= std::popcount(bucket[at] | bits_at(at));
            }
            return after - before;
        });
        for (size_t at = 0; at < PREFIX_BYTES; ++at)
            best[at] |= bits_at(at);
    }
    std::array<std::array<uint8_t, 32>, PREFIX_BYTES> tables{};
    for (size_t bucket = 0; bucket < allowed.size(); ++bucket)
        for (size_t at = 0; at < PREFIX_BYTES; ++at)
            for (size_t bits = 0; bits < 32; ++bits)
                tables[at][bits] |= static_cast<uint8_t>((allowed[bucket][at] >> bits & 1) << bucket);
    return tables;
}();

/// One bit for each of the first 32 bytes of a window at which a keyword may begin.
[[gnu::target("avx2")]] inline uint32_t keyword_candidates(const char* window) {
    __m256i buckets = _mm256_set1_epi8(-1);
#pragma GCC unroll 4
    for (size_t at = 0; at < PREFIX_BYTES; ++at) {
        const __m256i bytes = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(window + at));
        const auto* halves = reinterpret_cast<const __m128i*>(PREFIX_BUCKETS[at].data());
        // A shuffle gives 0 for a byte outside ASCII, which no keyword has, but which may follow one of three bytes.
        const __m256i index = at < TRIGRAM_BYTES ? bytes : bytes & _mm256_set1_epi8(0xf);
        const __m256i low = _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(_mm_loadu_si128(halves)), index);
        const __m256i high = _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(_mm_loadu_si128(halves + 1)), index);
        buckets &= _mm256_blendv_epi8(low, high, _mm256_slli_epi16(bytes, 3));
    }
    return ~static_cast<uint32_t>(_mm256_movemask_epi8(_mm256_cmpeq_epi8(buckets, _mm256_setzero_si256())));
}

/// The text is at least one window long.
[[gnu::target("avx2")]] bool has_keyword_avx2(std::string_view text) {
    const size_t last = text.size() - WINDOW_BYTES;
    for (size_t begin = 0;; begin = std::min(begin + sizeof(__m256i), last)) {
        for (uint32_t bits = keyword_candidates(&text[begin]); bits != 0; bits &= bits - 1) {
            const size_t at = begin + static_cast<size_t>(std::countr_zero(bits));
            const uint8_t entry = TRIGRAMS[trigram_of(get_le<uint32_t>(&text[at]))];
            if (entry != ANY_BYTE && entry != fourth_of(text[at + TRIGRAM_BYTES])) [[likely]]
                continue;
            if (starts_with_keyword(text.substr(at))) return true;
        }
        if (begin == last) return starts_with_keyword(text.substr(text.size() - TRIGRAM_BYTES));
    }
}
#endif

/// As in `user:password@host`, but not in an email address.
bool has_user_info(std::string_view text) {
    for (size_t at = 0; (at = text.find('@')) != text.npos; text.remove_prefix(at + 1))
        if (const size_t end = text.find_last_of(": \n\"", at); end != text.npos && text[end] == ':') return true;
    return false;
}

bool has_hint(std::string_view text, ByteClasses classes) {
    if (classes.may_have(ByteClasses::AT_SIGN) && has_user_info(text)) return true;
    if (classes.may_have(ByteClasses::LONG_NUMBER) && has_card(text)) return true;
#if defined(__x86_64__)
    if (text.size() >= WINDOW_BYTES && __builtin_cpu_supports("avx2")) return has_keyword_avx2(text);
#endif
    return has_keyword(text);
}

[[gnu::noinline]] bool has_encoded_hint(std::string_view text) {
    std::string decoded;
    for (int layer = 0; layer < ENCODING_LAYERS_MAX; ++layer) {
        if (text.find('%') == text.npos && text.find("\\u00") == text.npos) break;
        decoded = decode_escapes(text);
        text = decoded;
        if (has_hint(text, ByteClasses::of(text))) return true;
    }
    return false;
}

}  // namespace

bool may_contain_secret(std::string_view text, ByteClasses classes) {
    return has_hint(text, classes) ||
           (classes.may_have(ByteClasses::PERCENT_OR_DOLLAR | ByteClasses::BACKSLASH) && has_encoded_hint(text));
}

}  // namespace belfry::ingest
