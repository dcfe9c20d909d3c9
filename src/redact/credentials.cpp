#include "redact/credentials.h"

#include "redact/prose.h"
#include "redact/text.h"

namespace belfry::redact {
namespace {

constexpr size_t KEY_BYTES_MIN = 8;

bool is_constant_name(std::string_view value) {
    return std::ranges::all_of(value, [](char c) { return is_capital(c) || c == '_'; });
}

bool is_flag_or_placeholder(std::string_view value) {
    constexpr std::string_view WORDS[] = {"true",  "false",    "yes",     "no",       "on",        "off",    "0",
                                          "1",     "null",     "nil",     "none",     "undefined", "empty",  "set",
                                          "unset", "required", "missing", "redacted", "filtered",  "hidden", "masked",
                                          "str",   "string",   "%s",      "%v",       "%q"};
    if (std::ranges::any_of(WORDS, [&](std::string_view word) { return equals_ignoring_case(word, value); }))
        return true;
    if (value.find_first_not_of("*xX.") == value.npos) return true;
    return value.starts_with("${") || value.starts_with("$(") || (value[0] == '$' && is_constant_name(value.substr(1)));
}

/// `self.password`, `db_password`, `get_password()` or `os.environ[`, as in a stack trace.
bool is_source_code(std::string_view value) {
    const auto is_identifier_byte = [](char c) { return is_letter(c) || c == '_' || c == '.'; };
    const std::string_view path(value.begin(), std::ranges::find_if_not(value, is_identifier_byte));
    const std::string_view rest = value.substr(path.size());
    if (rest.starts_with('(') || rest.starts_with('[')) return path.find_first_of("._") != path.npos;
    return rest.find_first_not_of(")]}:") == rest.npos && (path.find_first_of("._") != path.npos || !rest.empty()) &&
           ends_with_any(path, {"password", "passwd", "pwd", "passphrase", "key", "token", "secret"});
}

bool names_header(std::string_view name) {
    const std::string words = lower(name);
    return is_capital(name[0]) || words.find("header") != words.npos || words.find("metadata") != words.npos;
}

}  // namespace

bool is_credential(std::string_view name, NameMatch match, std::string_view value) {
    if (!match.has(CREDENTIAL)) return static_cast<bool>(match);
    constexpr std::string_view DELIMITERS = "\"'\\[]<> ";
    const size_t begin = value.find_first_not_of(DELIMITERS);
    if (begin == value.npos || value.starts_with("{{") || (begin == 0 && is_source_code(value))) return false;
    value = value.substr(begin, value.find_last_not_of(DELIMITERS) + 1 - begin);
    if (is_flag_or_placeholder(value) || value == "token") return false;
    if (match.has(COOKIES)) return match.is_plural || value.find('=') != value.npos;
    // A payment's `authorization` is an ID.
    if (match.has(HAS_SCHEME))
        return is_authentication_scheme(value.substr(0, value.find(' ')))
                   ? value.find(' ') != value.npos
                   : names_header(name) && (value.find_first_of("0123456789=") != value.npos || value.size() > 40);
    if (!match.has(LONG_VALUE)) return true;
    const bool is_path = value[0] == '/' && std::ranges::none_of(value, is_capital);  // unlike Base64
    return value.size() >= KEY_BYTES_MIN && !is_constant_name(value) && !is_path;
}

}  // namespace belfry::redact
