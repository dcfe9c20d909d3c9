#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "model/sql_lexer.h"
#include "query/pxl/row_function.h"
#include "table/truncation.h"

namespace belfry::pxl {
namespace {

using model::SqlDialect;
using model::SqlToken;
using std::string_view;

struct BoundStatement {
    string_view sql;
    std::vector<string_view> parameters;
};

/// An execution of a prepared statement is recorded as `query=[SQL] params=[A, B]`.
BoundStatement split_execution(string_view text, SqlDialect dialect) {
    constexpr string_view QUERY = "query=[";
    constexpr string_view PARAMS = "] params=[";
    if (!text.starts_with(QUERY)) return {text, {}};
    text.remove_prefix(QUERY.size());
    const size_t end = text.find(PARAMS);
    BoundStatement out{text.substr(0, end), {}};
    string_view list = end == string_view::npos ? "" : text.substr(end + PARAMS.size());
    if (list.ends_with(']')) list.remove_suffix(1);
    while (!list.empty()) {
        string_view rest = list;
        const size_t comma = list.find(
            ", ", next_sql_token(rest, dialect).kind == SqlToken::Kind::string ? list.size() - rest.size() : 0);
        out.parameters.push_back(list.substr(0, comma));
        list = comma == string_view::npos ? "" : list.substr(comma + 2);
    }
    return out;
}

bool is_value(const SqlToken& token) {
    using Kind = SqlToken::Kind;
    return token.kind == Kind::string || token.kind == Kind::number || token.kind == Kind::placeholder ||
           equals_ignoring_case(token.text, "true") || equals_ignoring_case(token.text, "false");
}

/// The truncation marker, if the statement was cut within this string or comment.
string_view truncation_within(const SqlToken& token, string_view rest) {
    return rest.empty() && token.text.ends_with(table::TRUNCATED_SUFFIX) ? table::TRUNCATED_SUFFIX : "";
}

/// Recognizes the numbered names that drivers generate for prepared statements, savepoints and cursors.
class GeneratedNames {
  public:
    /// Call it for each token in order.
    bool matches(string_view token) {
        constexpr string_view COMMANDS[] = {"CLOSE", "DEALLOCATE", "FETCH", "MOVE", "RELEASE", "ROLLBACK", "SAVEPOINT"};
        if (std::exchange(at_start_, token == ";")) {
            const bool has_only_names = std::ranges::any_of(
                COMMANDS, [&](string_view command) { return equals_ignoring_case(token, command); });
            tokens_left_ = has_only_names ? SIZE_MAX : equals_ignoring_case(token, "DECLARE") ? 1 : 0;
            return false;
        }
        if (tokens_left_ == 0) return false;
        --tokens_left_;
        return token.find_first_of("0123456789") != string_view::npos;
    }

  private:
    bool at_start_ = true;
    size_t tokens_left_ = 0;  // that can be a name
};

std::string normalize(string_view text, SqlDialect dialect) {
    constexpr size_t PARAMETER_BYTES_MAX = 16 << 10;  // a placeholder can repeat a long value many times
    auto [sql, bound] = split_execution(text, dialect);
    std::string query;
    JsonWriter parameters;
    parameters.begin_array();
    size_t placeholder_count = 0;
    size_t value_count = 0;
    GeneratedNames names;
    const char* previous_end = sql.data();
    for (SqlToken token; (token = next_sql_token(sql, dialect)).kind != SqlToken::Kind::end;) {
        if (token.kind == SqlToken::Kind::comment) {
            query += truncation_within(token, sql);
            continue;
        }
        if (std::exchange(previous_end, sql.data()) != token.text.data() && !query.empty()) query += ' ';
        string_view value = token.text;
        if (!names.matches(value) && !is_value(token)) {
            query += value;
            continue;
        }
        if (token.kind == SqlToken::Kind::placeholder) {
            const size_t index =
                dialect == SqlDialect::mysql ? placeholder_count++ : parse_uint(value.substr(1)).value_or(0) - 1;
            if (index < bound.size() && parameters.text().size() < text.size() + PARAMETER_BYTES_MAX)
                value = bound[index];
        }
        parameters.string(value);
        query += dialect == SqlDialect::mysql ? "?" : fmt::format("${}", ++value_count);
        query += truncation_within(token, sql);
    }
    JsonWriter json;
    return json.begin_object()
        .field("query", query)
        .key("params")
        .raw(parameters.end_array().text())
        .field("error", "")
        .end_object()
        .take();
}

/// Removes a list of values or tuples in brackets, with their signs and casts, from the front of `sql`. The list may be truncated.
/// A row of VALUES may have any expressions.
bool skip_value_list(string_view& sql, SqlDialect dialect, bool is_row = false) {
    string_view rest = sql;
    SqlToken previous = next_sql_token(rest, dialect);
    if (!previous.is('(') && !previous.is('[')) return false;
    size_t depth = 1;
    for (SqlToken token; depth > 0 && (token = next_sql_token(rest, dialect)).kind != SqlToken::Kind::end;
         previous = token) {
        if (token.is('[') && rest == "TRUNCATED]")
            rest = {};
        else if (token.is('(') || token.is('['))
            ++depth;
        else if (token.is(')') || token.is(']'))
            --depth;
        else if (!is_row && !is_value(token) && !previous.is(':') &&
                 token.text.find_first_not_of(",-:.") != string_view::npos)
            return false;
    }
    sql = rest;
    return true;
}

/// Removes the rows after VALUES.
bool skip_rows(string_view& sql, SqlDialect dialect) {
    if (!skip_value_list(sql, dialect, true)) return false;
    for (string_view rest = sql; next_sql_token(rest, dialect).is(',') && skip_value_list(rest, dialect, true);)
        sql = rest;
    if (sql.substr(std::min(sql.find_first_not_of(",. "), sql.size())) == "[TRUNCATED]") sql = {};
    return true;
}

/// Whether a minus after this token is a sign, as opposed to a subtraction.
bool precedes_operand(const SqlToken& token) {
    constexpr string_view KEYWORDS[] = {"AND", "BETWEEN", "ELSE", "LIMIT", "OR", "SELECT", "THEN", "WHEN"};
    if (token.kind == SqlToken::Kind::symbol) return !token.is(')') && !token.is(']');
    return std::ranges::any_of(KEYWORDS, [&](string_view word) { return equals_ignoring_case(token.text, word); });
}

/// The query of `normalize`, but independent of the signs of numbers and the lengths of IN, ARRAY and VALUES lists.
template <SqlDialect DIALECT>
std::string fingerprint(string_view text) {
    string_view sql = split_execution(text, DIALECT).sql;
    if (sql.starts_with("prepared earlier")) return std::string(sql);  // its numbers identify the statement
    std::string out;
    size_t value_count = 0;
    GeneratedNames names;
    SqlToken previous;
    const char* previous_end = sql.data();
    for (SqlToken token; (token = next_sql_token(sql, DIALECT)).kind != SqlToken::Kind::end;) {
        if (token.kind == SqlToken::Kind::comment) {
            out += truncation_within(token, sql);
            continue;
        }
        if (previous_end != token.text.data() && !out.empty()) out += ' ';
        if (string_view rest = sql;
            token.is('-') && precedes_operand(previous) && next_sql_token(rest, DIALECT).kind == SqlToken::Kind::number)
            token = next_sql_token(sql, DIALECT);
        if (names.matches(token.text) || is_value(token)) {
            out += DIALECT == SqlDialect::mysql ? "?" : fmt::format("${}", ++value_count);
            out += truncation_within(token, sql);
        } else {
            out += token.text;
            if (equals_ignoring_case(token.text, "IN") && skip_value_list(sql, DIALECT)) out += " (...)";
            if (equals_ignoring_case(token.text, "ARRAY") && skip_value_list(sql, DIALECT)) out += "[...]";
            // After `=`, it is MySQL's function.
            if (equals_ignoring_case(token.text, "VALUES") && !previous.is('=') && skip_rows(sql, DIALECT))
                out += " (...)";
        }
        previous = token;
        previous_end = sql.data();
    }
    return out;
}

constexpr string_view NO_STATEMENT = R"({"query":"","params":[],"error":"the command has no SQL statement"})";

std::string normalize_pgsql(string_view statement, string_view command) {
    return command == "Query" || command == "Execute" ? normalize(statement, SqlDialect::pgsql)
                                                      : std::string(NO_STATEMENT);
}

std::string normalize_mysql(string_view statement, int64_t command) {
    constexpr int64_t COM_QUERY = 0x03;
    constexpr int64_t COM_STMT_EXECUTE = 0x17;
    return command == COM_QUERY || command == COM_STMT_EXECUTE ? normalize(statement, SqlDialect::mysql)
                                                               : std::string(NO_STATEMENT);
}

}  // namespace

std::vector<Function> sql_functions() {
    constexpr string_view DESCRIPTION =
        "Replaces the literals of a statement with placeholders. Returns JSON with query, params and error.";
    constexpr string_view FINGERPRINT =
        "A statement with placeholders for its literals and (...) for its lists, for grouping.";
    return {row_function<normalize_pgsql>("normalize_pgsql", DESCRIPTION),
            row_function<normalize_mysql>("normalize_mysql", DESCRIPTION),
            row_function<fingerprint<SqlDialect::pgsql>>("fingerprint_pgsql", FINGERPRINT),
            row_function<fingerprint<SqlDialect::mysql>>("fingerprint_mysql", FINGERPRINT)};
}

}  // namespace belfry::pxl
