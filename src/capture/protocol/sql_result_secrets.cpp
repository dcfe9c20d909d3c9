#include "capture/protocol/sql_result_secrets.h"

#include "capture/protocol/sql_secret_finder.h"

#include <vector>

namespace belfry::capture {
namespace {

/// The statement, or a pair of brackets in it.
struct SqlLevel {
    bool is_query = false;
    bool in_select_list = false;
    bool loses_names = false;   // an expression, or a later branch of a UNION
    bool has_operator = false;  // in the current column, which then has no name without an alias
};

/// `rest` follows a secret name in a select list.
bool is_renamed_column(std::string_view rest, const SqlLevel& level) {
    SqlToken token = next_sql_token(rest, SqlDialect::pgsql);
    if (token.is('.')) return false;  // a table
    if (level.loses_names) return true;
    if (token.kind == SqlToken::Kind::end || is_one_of(token, ",;") || is_sql_keyword(token, "FROM"))
        return level.has_operator;
    if (is_sql_keyword(token, "AS")) token = next_sql_token(rest, SqlDialect::pgsql);
    return !is_sql_identifier(token) || !is_secret_name(token.text);
}

/// Unlike the `CREATE` or `SHOW CREATE` before `TABLE`.
bool precedes_query(const SqlToken& token) {
    return token.kind != SqlToken::Kind::word || is_sql_keyword(token, "UNION") || is_sql_keyword(token, "INTERSECT") ||
           is_sql_keyword(token, "ALL") || is_sql_keyword(token, "DISTINCT");
}

}  // namespace

bool selects_renamed_secret(std::string_view sql) {
    std::vector<SqlLevel> levels(1);
    bool has_sessions = false;
    bool has_secret_table = false;
    SqlTableList tables;
    std::string_view rest = sql;
    for (SqlToken token;
         !has_sessions && (token = next_sql_token(rest, SqlDialect::pgsql)).kind != SqlToken::Kind::end;) {
        if (token.kind == SqlToken::Kind::comment || !tables.contains(token)) continue;
        has_sessions = is_session_table(token.text);
        has_secret_table = has_secret_table || has_sessions || is_secret_name(token.text);
    }
    for (SqlToken token, previous; (token = next_sql_token(sql, SqlDialect::pgsql)).kind != SqlToken::Kind::end;
         previous = token) {
        SqlLevel& level = levels.back();
        const bool selects_key =
            level.in_select_list &&
            (is_key_column(token) || (has_sessions && is_id_column(token)) || (token.is('*') && !previous.is('(')));
        const bool selects_table = is_sql_keyword(token, "TABLE") && precedes_query(previous);
        if (has_secret_table && (selects_key || selects_table)) return true;
        if (is_one_of(token, "|>+-")) level.has_operator = true;
        if (token.is(',') || is_sql_keyword(token, "AS") || !level.in_select_list) level.has_operator = false;
        if (token.is(';')) {
            levels.assign(1, {});
        } else if (is_one_of(token, "([")) {
            levels.push_back(
                {.in_select_list = level.in_select_list, .loses_names = level.loses_names || level.in_select_list});
        } else if (is_one_of(token, ")]")) {
            if (levels.size() > 1) levels.pop_back();
        } else if (is_sql_keyword(token, "SELECT") || is_sql_keyword(token, "RETURNING")) {
            level.is_query = level.in_select_list = true;
        } else if (is_sql_keyword(token, "FROM")) {
            if (level.is_query && !is_sql_keyword(previous, "DISTINCT")) level.in_select_list = false;
        } else if (is_sql_keyword(token, "UNION")) {
            level.loses_names = true;
        } else if (level.in_select_list && (is_sql_identifier(token) || token.kind == SqlToken::Kind::string)) {
            if (is_secret_name(token.text) && is_renamed_column(sql, level)) return true;
        }
    }
    return false;
}

}  // namespace belfry::capture
