#include "ingest/traces/secret_prefilter.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "ingest/traces/encoded_secrets.h"
#include "ingest/traces/span_rules.h"

#include <algorithm>
#include <array>

namespace belfry::ingest {
namespace {

/// Every match of the patterns of SpanRules and capture::Redactor contains one of these, or an `@`.
constexpr std::string_view KEYWORDS[] = {
    "authorization", "cookie",       "pass",        "secret",       "key",         "token",    "pwd",     "sig=",
    "signature=",    "identified",   "eyj",         "bearer",       "basic",       "ghp_",     "gho_",    "ghu_",
    "ghs_",          "ghr_",         "github_pat_", "glpat-",       "xox",         "akia",     "asia",    "aiza",
    "sk-",           "k_live",       "k_test",      "bf_",          "auth ",       "auth2 ",   "setuser", "jsessionid=",
    "curl ",         "curl\"",       "mysql",       "credential",   "hooks",       "auth\"",   "jwt\"",   "otp\"",
    "pin\"",         "cvv\"",        "cvc\"",       "session_id\"", "sessionid\"", "telegram", "auth:",   "auth'",
    "auth\\",        "options_auth", "options.auth"};
constexpr size_t TRIGRAM_BYTES = 3;
constexpr size_t CARD_DIGITS_MIN = 13;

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

bool starts_with_keyword(std::string_view text) {
    return std::any_of(std::begin(KEYWORDS), std::end(KEYWORDS), [&](std::string_view word) {
        return (text[0] | 0x20) == word[0] && equals_ignoring_case(text.substr(0, word.size()), word);
    });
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

/// A card number spans at least 13 bytes, so it is enough to examine the surroundings of every 13th.
bool has_card(std::string_view text) {
    const auto in_number = [](char c) { return (c >= '0' && c <= '9') || c == ' ' || c == '-' || c == '+'; };
    for (size_t at = CARD_DIGITS_MIN - 1; at < text.size(); at += CARD_DIGITS_MIN) {
        if (!in_number(text[at])) continue;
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

bool has_hint(std::string_view text) {
    return has_keyword(text) || text.find('@') != text.npos || has_card(text);
}

}  // namespace

bool may_contain_secret(std::string_view text) {
    std::string decoded;
    for (int layer = 0; !has_hint(text); ++layer) {
        const bool is_encoded = text.find('%') != text.npos || text.find("\\u00") != text.npos;
        if (!is_encoded || layer == ENCODING_LAYERS_MAX) return false;
        decoded = decode_escapes(text);
        text = decoded;
    }
    return true;
}

}  // namespace belfry::ingest
