#pragma once

#include "redact/text.h"

#include <string_view>

namespace belfry::redact {

inline constexpr std::string_view WHITESPACE = " \t\r\n";

/// The content of a string or of brackets is `[begin, end)`. It may be unterminated, and then `after` equals `end`.
struct Enclosed {
    size_t begin = 0;
    size_t end = 0;
    size_t after = 0;

    [[nodiscard]] bool is_closed() const { return after > end; }
};

/// Reads tokens at any position of a text whose language is unknown, and which may be escaped as a JSON string.
/// Positions outside the text are allowed.
struct Lexer {
    std::string_view text;

    [[nodiscard]] char byte(size_t at) const { return at < text.size() ? text[at] : '\0'; }
    [[nodiscard]] std::string_view part(size_t begin, size_t end) const {
        return text.substr(std::min(begin, text.size()), end - begin);
    }
    [[nodiscard]] bool has(size_t at, std::string_view token) const { return part(at, text.npos).starts_with(token); }
    [[nodiscard]] bool follows(size_t at, std::string_view token) const { return text.substr(0, at).ends_with(token); }
    /// The end of the text if there is none.
    [[nodiscard]] size_t find(size_t at, std::string_view token) const {
        return std::min(text.find(token, at), text.size());
    }

    [[nodiscard]] size_t skip(size_t at, std::string_view bytes) const;
    [[nodiscard]] size_t skip_back(size_t at, std::string_view bytes) const;
    [[nodiscard]] size_t skip_token(size_t at, std::string_view token) const {
        return has(at, token) ? at + token.size() : at;
    }
    [[nodiscard]] size_t skip_name(size_t at) const;
    [[nodiscard]] size_t skip_name_back(size_t at) const;
    /// Also skips an escaped `\n`.
    [[nodiscard]] size_t skip_whitespace(size_t at) const;
    [[nodiscard]] size_t skip_whitespace_back(size_t at) const;
    [[nodiscard]] size_t skip_colors(size_t at) const;

    /// A quote with the backslashes that escape it, or nginx's `\x22`. Empty if there is none.
    [[nodiscard]] std::string_view quote(size_t at) const;
    /// The string that `quote` opens at `at`. An escaped string ends with the enclosing string at the latest.
    [[nodiscard]] Enclosed string(size_t at, std::string_view quote) const;
    /// The brackets that open at `at`. With `strings_only`, anything but strings and punctuation ends them early.
    [[nodiscard]] Enclosed brackets(size_t at, bool strings_only = false) const;
    /// An unquoted value ends at a quote or at one of `stops`.
    [[nodiscard]] size_t word_end(size_t at, std::string_view stops = " \t\r\n&,;") const;
    /// The number of bytes before `at` in its line, if they are only indentation and list markers. Otherwise `npos`.
    [[nodiscard]] size_t indentation(size_t at) const;
    /// The end of a line and of the lines that are nested in it, as in YAML.
    [[nodiscard]] size_t block_end(size_t at, size_t indentation, bool is_escaped) const;
};

}  // namespace belfry::redact
