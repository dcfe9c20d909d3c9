#include "ingest/traces/secret_prefilter.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "ingest/traces/encoded_secrets.h"
#include "ingest/traces/span_rules.h"

#include <algorithm>
#include <array>

namespace belfry::ingest {
namespace {

/// Every match of the patterns in span_rules.cpp and named_secrets.cpp contains one of these, or an `@`.
constexpr std::string_view KEYWORDS[] = {
    "authorization", "cookie",      "passw",      "passphrase",  "secret", "key",   "token",  "pwd",
    "sig=",          "signature=",  "identified", "eyj",         "bearer", "basic", "ghp_",   "gho_",
    "ghu_",          "ghs_",        "ghr_",       "github_pat_", "glpat-", "xox",   "akia",   "asia",
    "aiza",          "sk-",         "k_live",     "k_test",      "bf_",    "auth ", "auth2 ", "requirepass",
    "setuser",       "jsessionid=", "curl ",      "curl\"",      "mysql"};
constexpr size_t TRIGRAM_BYTES = 3;
constexpr size_t CARD_DIGITS_MIN = 13;

/// Five bits of each of the first three bytes, which ignores case.
constexpr uint32_t trigram_of(uint32_t little_endian) {
    return (((little_endian & 0x1f1f1f) * 0x9e3779b1U) >> 19);
}

/// For each hash of three bytes, whether a keyword begins with them.
constexpr auto TRIGRAMS = [] {
    std::array<bool, size_t{1} << 13> table{};
    for (const std::string_view word : KEYWORDS)
        table[trigram_of(static_cast<uint32_t>(word[0] | word[1] << 8 | word[2] << 16))] = true;
    return table;
}();

bool starts_with_keyword(std::string_view text) {
    return std::any_of(std::begin(KEYWORDS), std::end(KEYWORDS), [&](std::string_view word) {
        return (text[0] | 0x20) == word[0] && equals_ignoring_case(text.substr(0, word.size()), word);
    });
}

bool has_keyword(std::string_view text) {
    if (text.size() < TRIGRAM_BYTES) return false;
    const size_t last = text.size() - TRIGRAM_BYTES;
    for (size_t at = 0; at < last; ++at)
        if (TRIGRAMS[trigram_of(get_le<uint32_t>(text.data() + at))] && starts_with_keyword(text.substr(at)))
            return true;
    return starts_with_keyword(text.substr(last));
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
