#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "query/pxl/row_function.h"

namespace belfry::pxl {
namespace {

using std::string_view;

enum class Dialect : uint8_t { postgresql, mysql };

struct SqlToken {
    enum class Kind : uint8_t { other, literal, placeholder, comment };
    Kind kind = Kind::other;
    size_t size = 1;
};

bool is_sql_digit(char c) {
    return c >= '0' && c <= '9';
}

bool is_word_byte(char c) {
    return is_sql_digit(c) || c == '_' || c == '$' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           (c & 0x80) != 0;
}

size_t word_end(string_view sql, size_t from) {
    while (from < sql.size() && is_word_byte(sql[from]))
        ++from;
    return from;
}

size_t end_after(string_view sql, string_view terminator, size_t from) {
    const size_t at = sql.find(terminator, from);
    return at == string_view::npos ? sql.size() : at + terminator.size();
}

/// The end of the quoted text that begins at `from`, or of a truncated statement.
size_t quoted_end(string_view sql, size_t from, bool backslash_escapes) {
    const char quote = sql[from];
    for (size_t at = from + 1; at < sql.size(); ++at) {
        const bool doubled = sql[at] == quote && at + 1 < sql.size() && sql[at + 1] == quote;
        if (doubled || (backslash_escapes && sql[at] == '\\'))
            ++at;
        else if (sql[at] == quote)
            return at + 1;
    }
    return sql.size();
}

size_t number_end(string_view sql) {
    size_t end = word_end(sql, 0);
    if (sql.substr(end).starts_with('.')) end = word_end(sql, end + 1);
    const bool has_exponent_sign = end < sql.size() && (sql[end] == '+' || sql[end] == '-') &&
                                   (sql[end - 1] | 0x20) == 'e' && !sql.starts_with("0x");
    return has_exponent_sign ? word_end(sql, end + 1) : end;
}

/// `$1`, or a string such as `$tag$text$tag$`
SqlToken dollar_token(string_view sql) {
    if (sql.size() > 1 && is_sql_digit(sql[1])) return {SqlToken::Kind::placeholder, word_end(sql, 1)};
    const size_t word = word_end(sql, 1);
    const size_t tag_end = sql.substr(0, word).find('$', 1);
    if (tag_end == string_view::npos) return {SqlToken::Kind::other, word};
    return {SqlToken::Kind::literal, end_after(sql, sql.substr(0, tag_end + 1), tag_end + 1)};
}

/// The first token of a non-empty statement.
SqlToken next_token(string_view sql, Dialect dialect) {
    using Kind = SqlToken::Kind;
    const bool mysql = dialect == Dialect::mysql;
    const char first = sql[0];
    if (sql.starts_with("/*")) return {Kind::comment, end_after(sql, "*/", 2)};
    if (sql.starts_with(mysql ? "-- " : "--") || (mysql && first == '#'))
        return {Kind::comment, end_after(sql, "\n", 1)};
    if (first == '\'' || (mysql && first == '"')) return {Kind::literal, quoted_end(sql, 0, mysql)};
    if (first == '"' || first == '`') return {Kind::other, quoted_end(sql, 0, false)};
    if (mysql && first == '?') return {Kind::placeholder, 1};
    if (!mysql && first == '$') return dollar_token(sql);
    if (is_sql_digit(first) || (first == '.' && sql.size() > 1 && is_sql_digit(sql[1])))
        return {Kind::literal, number_end(sql)};
    const size_t word = word_end(sql, 0);
    if (word == 1 && sql.substr(1).starts_with('\''))  // E'...', X'...', B'...', N'...'
        return {Kind::literal, quoted_end(sql, 1, mysql || (first | 0x20) == 'e')};
    const bool is_boolean =
        equals_ignoring_case(sql.substr(0, word), "true") || equals_ignoring_case(sql.substr(0, word), "false");
    return {is_boolean ? Kind::literal : Kind::other, std::max<size_t>(word, 1)};
}

struct BoundStatement {
    string_view sql;
    std::vector<string_view> parameters;
};

/// An execution of a prepared statement is recorded as `query=[SQL] params=[A, B]`.
BoundStatement split_execution(string_view text, Dialect dialect) {
    constexpr string_view QUERY = "query=[";
    constexpr string_view PARAMS = "] params=[";
    if (!text.starts_with(QUERY)) return {text, {}};
    text.remove_prefix(QUERY.size());
    const size_t end = text.find(PARAMS);
    BoundStatement out{text.substr(0, end), {}};
    string_view list = end == string_view::npos ? "" : text.substr(end + PARAMS.size());
    if (list.ends_with(']')) list.remove_suffix(1);
    while (!list.empty()) {
        const size_t comma =
            list.find(", ", list.starts_with('\'') ? quoted_end(list, 0, dialect == Dialect::mysql) : 0);
        out.parameters.push_back(list.substr(0, comma));
        list = comma == string_view::npos ? "" : list.substr(comma + 2);
    }
    return out;
}

std::string normalize(string_view text, Dialect dialect) {
    constexpr size_t PARAMETER_BYTES_MAX = 16 << 10;  // a placeholder can repeat a long value many times
    auto [sql, bound] = split_execution(text, dialect);
    std::string query;
    JsonWriter parameters;
    parameters.begin_array();
    size_t placeholder_count = 0;
    size_t value_count = 0;
    while (!sql.empty()) {
        const SqlToken token = next_token(sql, dialect);
        string_view value = sql.substr(0, token.size);
        sql.remove_prefix(token.size);
        if (token.kind == SqlToken::Kind::other) query += value;
        if (token.kind == SqlToken::Kind::comment && !query.empty() && !query.ends_with(' ')) query += ' ';
        if (token.kind != SqlToken::Kind::literal && token.kind != SqlToken::Kind::placeholder) continue;
        if (token.kind == SqlToken::Kind::placeholder) {
            const size_t index =
                dialect == Dialect::mysql ? placeholder_count++ : parse_uint(value.substr(1)).value_or(0) - 1;
            if (index < bound.size() && parameters.text().size() < text.size() + PARAMETER_BYTES_MAX)
                value = bound[index];
        }
        parameters.string(value);
        query += dialect == Dialect::mysql ? "?" : fmt::format("${}", ++value_count);
    }
    JsonWriter json;
    return json.begin_object()
        .field("query", trim_blanks(query))
        .key("params")
        .raw(parameters.end_array().text())
        .field("error", "")
        .end_object()
        .take();
}

constexpr string_view NO_STATEMENT = R"({"query":"","params":[],"error":"the command has no SQL statement"})";

std::string normalize_pgsql(string_view statement, string_view command) {
    return command == "Query" || command == "Execute" ? normalize(statement, Dialect::postgresql)
                                                      : std::string(NO_STATEMENT);
}

std::string normalize_mysql(string_view statement, int64_t command) {
    constexpr int64_t COM_QUERY = 0x03;
    constexpr int64_t COM_STMT_EXECUTE = 0x17;
    return command == COM_QUERY || command == COM_STMT_EXECUTE ? normalize(statement, Dialect::mysql)
                                                               : std::string(NO_STATEMENT);
}

}  // namespace

std::vector<Function> sql_functions() {
    constexpr string_view DESCRIPTION =
        "Replaces the literals of a statement with placeholders. Returns JSON with query, params and error.";
    return {row_function<normalize_pgsql>("normalize_pgsql", DESCRIPTION),
            row_function<normalize_mysql>("normalize_mysql", DESCRIPTION)};
}

}  // namespace belfry::pxl
