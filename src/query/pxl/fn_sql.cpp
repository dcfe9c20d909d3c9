#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "model/sql_lexer.h"
#include "query/pxl/row_function.h"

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
        if (token.kind == SqlToken::Kind::comment) continue;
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
    return {row_function<normalize_pgsql>("normalize_pgsql", DESCRIPTION),
            row_function<normalize_mysql>("normalize_mysql", DESCRIPTION)};
}

}  // namespace belfry::pxl
