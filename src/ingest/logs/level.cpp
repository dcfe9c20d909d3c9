#include "ingest/logs/level.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/terminal_color.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <utility>

namespace belfry::ingest {
namespace {

constexpr size_t LOOKED_AT = 256;

/// A word that tells a level, or the name of one: `level`.
struct KnownWord {
    std::string_view word;     // in small letters
    std::string_view level;    // "": it is a name
    bool is_everyday = false;  // said of other things, too: in a text it tells a level in capitals only
};
/// By first letter.
constexpr KnownWord WORDS[] = {
    {"alert", "fatal", true},
    {"crit", "fatal"},
    {"critical", "fatal"},
    {"dbg", "debug"},
    {"dbug", "debug"},
    {"debu", "debug", true},
    {"debug", "debug"},
    {"emerg", "fatal"},
    {"emergency", "fatal", true},
    {"eror", "error"},
    {"err", "error"},
    {"error", "error"},
    {"fata", "fatal", true},
    {"fatal", "fatal"},
    {"fine", "debug", true},
    {"finest", "trace", true},
    {"ftl", "fatal"},
    {"inf", "info", true},
    {"info", "info"},
    {"information", "info", true},
    {"informational", "info", true},
    {"level", ""},
    {"level_name", ""},
    {"levelname", ""},
    {"log_level", ""},
    {"loglevel", ""},
    {"lvl", ""},
    {"notice", "info", true},
    {"panic", "fatal"},
    {"severe", "error", true},
    {"severity", ""},
    {"trace", "trace", true},
    {"trc", "trace"},
    {"verbose", "debug", true},
    {"warn", "warn"},
    {"warning", "warn"},
    {"wrn", "warn"},
};

/// What a word begins with, as a number: letters alike but for their case have the same.
constexpr size_t BEGIN = 3;
constexpr size_t number_of(const char* begin) {
    return size_t{begin[0] & 31U} << 10 | size_t{begin[1] & 31U} << 5 | (begin[2] & 31U);
}
/// A bit for each beginning that such a word has: nearly all others are passed by with one look.
constexpr std::array<uint64_t, 512> BEGINS = [] {
    std::array<uint64_t, 512> out{};
    for (const KnownWord& one : WORDS)
        out[number_of(one.word.data()) / 64] |= uint64_t{1} << number_of(one.word.data()) % 64;
    return out;
}();
bool may_be_known(const char* begin) {
    const size_t number = number_of(begin);
    return (BEGINS[number / 64] >> number % 64 & 1) != 0;
}
/// Null: it is none.
const KnownWord* find_word(std::string_view word) {
    const auto* const found = std::find_if(std::begin(WORDS), std::end(WORDS), [&](const KnownWord& one) {
        return one.word.size() == word.size() && one.word[0] == (word[0] | 0x20) &&
               equals_ignoring_case(one.word, word);
    });
    return found == std::end(WORDS) ? nullptr : found;
}
bool is_in_capitals(std::string_view word) {
    return std::all_of(word.begin(), word.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
}

bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_';
}
/// A bit for each of eight characters that is a letter or _.
uint64_t letters_of(uint64_t bytes) {
    constexpr uint64_t HIGH = 0x8080808080808080;
    constexpr uint64_t ONES = 0x0101010101010101;
    // the high bit of a byte tells whether it is one
    const uint64_t small = (bytes | ONES * 0x20) & ~HIGH;
    const uint64_t letter = (small + ONES * (0x80 - 'a')) & ~(small + ONES * (0x7F - 'z'));
    const uint64_t underline = ~(((bytes ^ ONES * '_') & ~HIGH) + ONES * 0x7F);
    const uint64_t found = (letter | underline) & ~bytes & HIGH;
    return (found >> 7) * 0x0102040810204080 >> 56;
}

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

std::string_view level_of_letter(char letter) {
    constexpr std::string_view LEVELS[] = {"trace", "debug", "info", "warn", "error", "fatal"};
    const size_t index = std::string_view("TDIWEF").find(letter);
    return index == std::string_view::npos ? std::string_view() : LEVELS[index];
}

/// klog's `E0314 09:15:07`, .NET's `fail: `, `[E] ` and Android's `E/Tag(`.
std::string_view level_of_prefix(std::string_view text) {
    constexpr size_t SHORTEST = 9;
    if (text.size() < SHORTEST) return {};
    if (text[5] == ' ' && text[4] == ':') {
        if (text.starts_with("fail")) return "error";
        return text.starts_with("trce") ? "trace" : level_of_word(text.substr(0, 4));
    }
    for (const size_t end : {size_t{5}, size_t{9}})  // glog adds the year
        if (text.size() > end + 3 && text[end] == ' ' && text[end + 3] == ':' &&
            std::ranges::all_of(text.substr(1, end - 1), is_digit))
            return level_of_letter(text[0]);
    if (text[0] == '[' && text[2] == ']') return level_of_letter(text[1]);
    if (text[1] == '/' && text.find("): ") != std::string_view::npos) return level_of_letter(text[0]);
    return {};
}

/// The level in `":50,`, which follows the name `level` in pino's JSON.
std::string_view level_of_json_number(std::string_view rest) {
    if (!rest.starts_with("\":")) return {};
    rest.remove_prefix(std::min(rest.find_first_not_of(' ', 2), rest.size()));
    const std::string_view value = rest.substr(0, rest.find_first_of(",}"));
    return value.size() == 2 ? level_of_value(value) : std::string_view();
}

/// `daemon.` in BusyBox's `daemon.err`
bool is_facility(std::string_view text) {
    constexpr std::string_view NAMES[] = {"kern.", "user.",     "mail.", "daemon.",
                                          "auth.", "authpriv.", "cron.", "syslog."};
    return (text.size() == 7 && text.starts_with("local")) ||
           std::find(std::begin(NAMES), std::end(NAMES), text) != std::end(NAMES);
}

/// Whether a word after this text is the value of a URL's query parameter, as in `/logs?level=error`.
bool is_query_value(std::string_view before) {
    return before.ends_with('=') && before.find('?', before.find_last_of(" \t\"") + 1) != std::string_view::npos;
}

/// PostgreSQL's `LOG:  ` and MySQL's `[Note]`. Without their punctuation, these words are not levels.
bool is_database_info(std::string_view text, size_t at) {
    const std::string_view rest = text.substr(at);
    return rest.starts_with("LOG:  ") || (rest.starts_with("Note] ") && at > 0 && text[at - 1] == '[');
}

/// Whether the word in [begin, end) is the level of a web server's error log: nginx's `[alert]`, Apache's `[core:notice]`.
bool is_bracketed_level(std::string_view text, size_t begin, size_t end) {
    const size_t open = text.substr(0, begin).find_last_of("[ ");
    if (open == std::string_view::npos || text[open] != '[' || !text.substr(end).starts_with(']')) return false;
    // Only a timestamp precedes it, which ends in a digit or in a bracket.
    const bool follows_time =
        open == 0 || (open >= 2 && text[open - 1] == ' ' &&
                      (is_digit(text[open - 2]) || text[open - 2] == ']' || text[open - 2] == 'Z'));
    return (follows_time || text.substr(0, open) == "nginx: ") && (open + 1 == begin || text[begin - 1] == ':');
}

/// Whether the word in [begin, end) is a key, or belongs to a path, a URL or the name of a package.
bool is_part_of_name(std::string_view text, size_t begin, size_t end, bool is_capitals) {
    const std::string_view after = text.substr(end);
    if (after.starts_with("\":") || after.starts_with("\\\":") || after.starts_with("':")) return true;
    if (is_capitals) return is_query_value(text.substr(0, begin));
    const char next = after.empty() ? ' ' : after[0];
    const bool continues = after.size() > 1 && (is_letter(after[1]) || is_digit(after[1]));
    if (is_digit(next) || next == '=' || next == '/' || ((next == '.' || next == '-') && continues)) return true;
    const size_t token = text.substr(0, begin).find_last_of(" \t\"[(") + 1;  // npos + 1 is 0
    const std::string_view before = text.substr(token, begin - token);
    if (before.empty() || is_facility(before)) return false;
    const char previous = before.back();
    return is_digit(previous) || std::string_view("/\\.-@$").find(previous) != std::string_view::npos ||
           before.find('?') != std::string_view::npos;
}

/// `no error`, `without warning`
bool is_negated(std::string_view before) {
    if (!before.ends_with(' ')) return false;
    before.remove_suffix(1);
    const std::string_view word = before.substr(before.rfind(' ') + 1);  // npos + 1 is 0
    return word == "no" || word == "No" || word == "without";
}

/// Whether the name in [begin, end) is within a quoted value, as in `msg="set level=debug"`, and is not a JSON key.
bool is_within_string(std::string_view text, size_t begin, size_t end) {
    if (text.substr(end).starts_with('"') || text.substr(0, begin).find('"') == std::string_view::npos) return false;
    bool is_open = false;
    for (size_t at = 0; at < begin; ++at) {
        if (text[at] == '"') is_open = !is_open;
        if (text[at] == '\\') ++at;
    }
    return is_open;
}

struct FoundLevel {
    std::string_view level;
    bool is_stated = false;
};

// Called for each line, most of which have no level: where words begin is found for 64 characters at once.
FoundLevel find_level(std::string_view text) {
    constexpr size_t BITS = 64;
    text = text.substr(0, LOOKED_AT);
    if (const std::string_view level = level_of_prefix(text); !level.empty()) return {level, true};
    FoundLevel first;
    const char* behind_name = nullptr;  // where a level would begin that has a name
    bool is_quoted_name = false;        // its level counts only if the line has no level field of its own
    bool has_quoted_level = false;
    uint64_t last = 0;
    for (size_t block = 0; block < text.size(); block += BITS) {
        const size_t end = std::min(block + BITS, text.size());
        uint64_t letters = 0;
        size_t at = block;
        for (; at + sizeof(uint64_t) <= end; at += sizeof(uint64_t))
            letters |= letters_of(get_le<uint64_t>(text.data() + at)) << (at - block);
        for (; at < end; ++at)
            letters |= uint64_t{is_letter(text[at])} << (at - block);
        uint64_t begins = letters & ~(letters << 1 | last);
        last = letters >> (BITS - 1);
        for (; begins != 0; begins &= begins - 1) {
            const size_t begin = block + static_cast<size_t>(std::countr_zero(begins));
            const std::string_view rest = text.substr(begin + (ends_color(text, begin) ? 1 : 0));
            if (rest.size() < BEGIN || !may_be_known(rest.data())) continue;
            if (first.level.empty() && is_database_info(text, begin)) return {"info", true};
            const auto* const word_end = std::find_if_not(rest.begin(), rest.end(), is_letter);
            const std::string_view word(rest.begin(), word_end);
            const KnownWord* const known = find_word(word);
            if (known == nullptr) continue;
            const auto word_begin = static_cast<size_t>(word.data() - text.data());
            if (known->level.empty()) {
                if (const std::string_view level = level_of_json_number(rest.substr(word.size())); !level.empty())
                    return {level, true};
                behind_name = std::find_if(word_end, rest.end(), is_letter);
                is_quoted_name = is_within_string(text, word_begin, word_begin + word.size());
                continue;
            }
            const bool is_capitals = is_in_capitals(word);
            const bool is_named = rest.data() == behind_name;
            if (!is_named && !first.level.empty()) continue;
            const bool is_marked =
                is_capitals || (begin < BITS && is_bracketed_level(text, word_begin, word_begin + word.size()));
            if (!is_named && known->is_everyday && !is_marked) continue;
            if (is_part_of_name(text, word_begin, word_begin + word.size(), is_capitals || is_named)) continue;
            if (is_named) {
                if (!is_quoted_name) return {known->level, true};
                if (!std::exchange(has_quoted_level, true)) first = {known->level, true};
                continue;
            }
            if (!is_capitals && is_negated(text.substr(0, word_begin))) continue;
            first = {known->level, is_marked && begin < BITS};
        }
    }
    return first;
}

}  // namespace

std::string_view level_of_word(std::string_view word) {
    const KnownWord* const known = word.empty() ? nullptr : find_word(word);
    return known == nullptr ? std::string_view() : known->level;
}

std::string_view level_of_value(std::string_view value) {
    if (value.size() == 1) return level_of_letter(value[0]);
    const bool is_number = value.size() == 2 && value[0] >= '1' && value[0] <= '6' && value[1] == '0';
    return is_number ? level_of_letter("TDIWEF"[value[0] - '1']) : level_of_word(value);
}

std::string_view stated_level(std::string_view text) {
    const FoundLevel found = find_level(text);
    return found.is_stated ? found.level : std::string_view();
}

std::string_view detect_level(std::string_view text) {
    return find_level(text).level;
}

}  // namespace belfry::ingest
