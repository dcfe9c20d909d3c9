#include "model/sql_lexer.h"

#include <algorithm>

namespace belfry::model {
namespace {

bool is_sql_digit(char c) {
    return c >= '0' && c <= '9';
}

bool is_sql_letter(char c) {
    return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_' || static_cast<uint8_t>(c) >= 0x80;
}

/// The end of the letters, digits and `extra` characters that begin at `at`.
size_t sql_word_end(std::string_view text, size_t at, char extra) {
    while (at < text.size() && (is_sql_letter(text[at]) || is_sql_digit(text[at]) || text[at] == extra))
        ++at;
    return at;
}

size_t sql_number_end(std::string_view text) {
    const size_t end = sql_word_end(text, 1, '.');
    const bool has_sign = end < text.size() && (text[end] == '+' || text[end] == '-');
    return has_sign && (text[end - 1] | 0x20) == 'e' && !text.starts_with("0x") ? sql_word_end(text, end + 1, '.')
                                                                                : end;
}

size_t sql_end_after(std::string_view text, std::string_view closer, size_t from) {
    const size_t at = text.find(closer, from);
    return at == std::string_view::npos ? text.size() : at + closer.size();
}

size_t sql_quote_end(std::string_view text, size_t open, bool backslash_escapes) {
    for (size_t at = open + 1; at < text.size(); ++at) {
        const bool quote = text[at] == text[open];
        if (quote && (at + 1 == text.size() || text[at + 1] != text[open])) return at + 1;
        if (quote || (backslash_escapes && text[at] == '\\')) ++at;
    }
    return text.size();
}

SqlToken scan_sql_token(std::string_view text, SqlDialect dialect) {
    using Kind = SqlToken::Kind;
    const auto token = [&](Kind kind, size_t size) { return SqlToken{kind, text.substr(0, size)}; };
    const bool mysql = dialect == SqlDialect::mysql;
    const bool cql = dialect == SqlDialect::cql;
    const char first = text[0];
    const char second = text.size() > 1 ? text[1] : ' ';

    // E'...', N'...', X'...'
    if (is_sql_letter(first) && second == '\'')
        return token(Kind::string, sql_quote_end(text, 1, mysql || (first | 0x20) == 'e'));
    if (is_sql_letter(first)) return token(Kind::word, sql_word_end(text, 1, '$'));
    if (is_sql_digit(first) || (first == '.' && is_sql_digit(second)))
        return token(Kind::number, cql ? sql_word_end(text, 1, '-') : sql_number_end(text));
    if (first == '\'' || (first == '"' && mysql)) return token(Kind::string, sql_quote_end(text, 0, mysql));
    if (first == '"' || (first == '`' && mysql)) return token(Kind::quoted_name, sql_quote_end(text, 0, false));
    if (first == '?' && dialect != SqlDialect::pgsql) return token(Kind::placeholder, 1);
    if (first == ':' && cql && is_sql_letter(second)) return token(Kind::placeholder, sql_word_end(text, 1, '_'));
    if (first == '$' && !mysql) {
        const size_t end = sql_word_end(text, 1, '_');
        if (is_sql_digit(second)) return token(Kind::placeholder, end);
        if (end < text.size() && text[end] == '$')
            return token(Kind::string, sql_end_after(text, text.substr(0, end + 1), end + 1));
    }
    // In MySQL, `--` begins a comment only before white space.
    const bool dashes = first == '-' && second == '-' && (!mysql || text.size() == 2 || text[2] <= ' ');
    if (dashes || (first == '#' && mysql) || (first == '/' && second == '/' && cql))
        return token(Kind::comment, sql_end_after(text, "\n", 1));
    // MySQL executes the contents of /*! ... */.
    if (mysql && text.starts_with("/*!")) return token(Kind::comment, sql_word_end(text, 3, '_'));
    if (first == '/' && second == '*') return token(Kind::comment, sql_end_after(text, "*/", 2));
    return token(Kind::symbol, 1);
}

}  // namespace

SqlToken next_sql_token(std::string_view& rest, SqlDialect dialect) {
    while (!rest.empty() && static_cast<uint8_t>(rest[0]) <= ' ')
        rest.remove_prefix(1);
    if (rest.empty()) return {};
    const SqlToken token = scan_sql_token(rest, dialect);
    rest.remove_prefix(token.text.size());
    return token;
}

}  // namespace belfry::model
