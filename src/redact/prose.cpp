#include "redact/prose.h"

namespace belfry::redact {
namespace {

constexpr size_t LONG_WORD_BYTES = 20;

/// The beginning of the word at `at`, without the punctuation after it.
std::string_view prose_word(const Lexer& lexer, size_t at) {
    const Lexer window{lexer.part(at, at + 2 * LONG_WORD_BYTES)};
    return window.part(0, window.skip_back(window.word_end(0), ".:)]}"));
}

/// Two words, unlike a password and the next field in `password: kiwi user: ann`.
bool begins_sentence(const Lexer& lexer, size_t at) {
    const std::string_view word = prose_word(lexer, at);
    const size_t next = at + word.size() + 1;
    return !word.empty() && word.size() < LONG_WORD_BYTES && std::ranges::all_of(word, is_letter) &&
           std::ranges::none_of(word.substr(1), is_capital) && lexer.byte(next - 1) == ' ' &&
           (is_letter(lexer.byte(next)) || lexer.byte(next) == '/') &&
           !is_any_of(lexer.byte(lexer.skip_name(next)), ":=");
}

}  // namespace

bool is_authentication_scheme(std::string_view word) {
    constexpr std::string_view SCHEMES[] = {"basic", "bearer", "digest", "token", "apikey"};
    return std::ranges::any_of(SCHEMES, [&](std::string_view scheme) { return equals_ignoring_case(scheme, word); });
}

bool looks_like_secret(const Lexer& lexer, size_t at, size_t bytes_min) {
    const std::string_view word = prose_word(lexer, at);
    // Base64 can begin with a slash too, but has more capitals than a path.
    const bool is_path = word.starts_with('/') && 5 * std::ranges::count_if(word, is_capital) < std::ssize(word);
    if (word.size() < bytes_min || is_path) return false;
    return word.size() >= LONG_WORD_BYTES || !std::ranges::all_of(word, [](char c) {
               return is_letter(c) || (c & 0x80) != 0 || is_any_of(c, "-_./:()[]");
           });
}

bool has_credentials(const Lexer& lexer, size_t at) {
    const std::string_view scheme = prose_word(lexer, at);
    return is_authentication_scheme(scheme) && looks_like_secret(lexer, at + scheme.size() + 1);
}

bool is_prose(const Lexer& lexer, const FoundName& name, size_t value, bool is_enclosed) {
    const std::string_view word = lexer.part(name.begin, name.end);
    if (word == "PASS") return true;  // a test result
    const char before = lexer.byte(name.begin - 1);
    const char previous = lexer.byte(lexer.skip_whitespace_back(name.begin) - 1);
    if (lexer.indentation(name.begin) != lexer.text.npos || previous == '{' || has_credentials(lexer, value))
        return false;

    const bool is_ambiguous = name.match.is_bare && name.match.has(AMBIGUOUS);
    const bool is_tight =
        value == name.end + 1;  // as Go prints structs, but not as in /etc/passwd:x or pam_unix(passwd:x)
    if (is_tight && (is_ambiguous ? is_any_of(before, " [,") : !is_any_of(before, "/("))) return false;
    const bool has_members = is_any_of(lexer.byte(value), "[{") && !lexer.quote(lexer.skip(value + 1, " ")).empty();
    if (is_ambiguous && previous != ',' && !has_members)
        return !looks_like_secret(lexer, value + lexer.quote(value).size(), LONG_SECRET_BYTES_MIN);
    if (is_enclosed) return false;

    const std::string_view first = prose_word(lexer, value);
    if (first == "YES" || first == "NO") return true;  // MySQL's "using password: YES"
    const bool is_header = name.match.has(HAS_SCHEME | COOKIES);
    if (is_header && (is_capital(word[0]) || first.find('=') != first.npos)) return false;
    if (name.match.has(HAS_SCHEME) &&
        (is_authentication_scheme(first) || looks_like_secret(lexer, value + first.size() + 1)))
        return false;
    const bool is_common = name.match.has(CREDENTIAL) || (name.match.is_bare && name.match.has(COMMON_WORD) &&
                                                          !is_capital(word[0]) && !is_any_of(previous, ",\"'"));
    return is_common || is_tight || before == '/' ? !looks_like_secret(lexer, value) : begins_sentence(lexer, value);
}

}  // namespace belfry::redact
