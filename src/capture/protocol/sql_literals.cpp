#include "capture/protocol/sql_literals.h"

#include "base/ascii.h"

#include <algorithm>
#include <cctype>
#include <utility>

namespace belfry::capture {
namespace {

constexpr size_t CQL_UUID_BYTES = 36;

bool starts_with_uuid(std::string_view text) {
    return text.size() >= CQL_UUID_BYTES && text[8] == '-' && text[13] == '-' &&
           text.find_first_not_of("0123456789abcdefABCDEF-") >= CQL_UUID_BYTES;
}

bool is_any_keyword(const model::SqlToken& token, std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(words, [&](std::string_view word) { return equals_ignoring_case(token.text, word); });
}

/// As in `'O'Brien'`, after which strings and code cannot be told apart.
bool is_misquoted(std::string_view string, std::string_view rest, bool truncated) {
    if (!rest.empty()) return std::isalnum(static_cast<unsigned char>(rest[0])) != 0;
    const size_t open = string.find_first_of("'\"$");
    return !truncated && (open + 1 == string.size() || string[open] != string.back());
}

/// As in `email = "ann@example.org"`. Generated statements qualify the columns that they compare.
bool is_value_in_name_quotes(const model::SqlToken& previous, const model::SqlToken& token, std::string_view rest) {
    return token.kind == model::SqlToken::Kind::quoted_name && !rest.starts_with('.') && !rest.starts_with('(') &&
           (previous.is('=') || previous.is('>') || is_any_keyword(previous, {"LIKE", "ILIKE"}) ||
            token.text.find('@') != std::string_view::npos);
}

}  // namespace

StatementShape without_literals(std::string_view sql, bool truncated, model::SqlDialect dialect) {
    using Kind = model::SqlToken::Kind;
    StatementShape out{.is_truncated = truncated};
    size_t first_string_end = 0;  // in the output
    model::SqlToken command;
    model::SqlToken previous;
    bool is_setting_value = false;
    bool defines_table = false;
    const char* previous_end = sql.data();
    for (model::SqlToken token; (token = next_sql_token(sql, dialect)).kind != Kind::end;) {
        if (token.kind == Kind::comment) {
            // PostgreSQL nests comments, and the lexer does not.
            if (!token.text.starts_with("/*") || token.text.find("/*", 2) == token.text.npos) continue;
            out.is_truncated = true;
            break;
        }
        if (command.kind == Kind::end) command = token;
        if (previous_end != token.text.data() && !out.text.empty()) out.text += ' ';
        const std::string_view from_token(token.text.data(), token.text.size() + sql.size());
        const bool is_uuid = dialect == model::SqlDialect::cql && starts_with_uuid(from_token);
        if (is_uuid) sql = from_token.substr(CQL_UUID_BYTES);
        previous_end = sql.data();

        const bool is_name = token.kind == Kind::word || token.kind == Kind::quoted_name;
        const bool is_literal = token.kind == Kind::string || token.kind == Kind::number || is_uuid ||
                                is_value_in_name_quotes(previous, token, sql) ||
                                (is_name && (is_setting_value || is_any_keyword(token, {"TRUE", "FALSE"})));
        previous = token;
        out.text += is_literal ? "'?'" : token.text;
        if (token.kind == Kind::string && !std::exchange(out.had_strings, true)) first_string_end = out.text.size();
        const bool is_broken = token.kind == Kind::string && is_misquoted(token.text, sql, truncated);
        if (is_broken) out.text.resize(first_string_end);
        // These commands accept, or are mistakenly given, a password without single quotes.
        if (is_broken || (!defines_table && is_any_keyword(token, {"PASSWORD", "IDENTIFIED"}) &&
                          is_any_keyword(command, {"CREATE", "ALTER", "GRANT"}))) {
            out.is_truncated = true;
            break;
        }
        is_setting_value |= is_any_keyword(command, {"SET"}) && is_any_keyword(token, {"=", "TO"});
        defines_table |= is_any_keyword(command, {"CREATE", "ALTER"}) && is_any_keyword(token, {"TABLE"});
        if (token.is(';')) {
            command = {};
            is_setting_value = defines_table = false;
        }
    }
    return out;
}

}  // namespace belfry::capture
