#include "capture/protocol/sql_statement.h"

#include "base/ascii.h"
#include "base/number.h"
#include "capture/protocol/embedded_sql.h"
#include "capture/protocol/row_text.h"
#include "capture/protocol/sql_literals.h"
#include "capture/protocol/sql_result_secrets.h"
#include "capture/protocol/sql_secret_finder.h"
#include "capture/redactor.h"

#include <span>
#include <utility>

namespace belfry::capture {
namespace {

constexpr std::string_view SQL_OPERATIONS[] = {
    "SELECT",  "INSERT",    "UPDATE",  "DELETE", "BEGIN",    "COMMIT",  "ROLLBACK", "WITH",     "SET",
    "SHOW",    "CALL",      "START",   "END",    "CREATE",   "ALTER",   "DROP",     "TRUNCATE", "REPLACE",
    "MERGE",   "COPY",      "LOAD",    "USE",    "GRANT",    "REVOKE",  "EXPLAIN",  "ANALYZE",  "VACUUM",
    "PREPARE", "EXECUTE",   "DECLARE", "FETCH",  "CLOSE",    "LOCK",    "UNLOCK",   "LISTEN",   "NOTIFY",
    "DO",      "SAVEPOINT", "RELEASE", "RESET",  "DESCRIBE", "DISCARD", "VALUES",   "REFRESH",  "DEALLOCATE"};

/// Skips the closing brackets, casts and concatenated operands that follow a value.
std::string_view skip_rest_of_expression(std::string_view rest, SqlDialect dialect) {
    for (bool expects_operand = false;;) {
        const std::string_view before = rest;
        const SqlToken token = next_sql_token(rest, dialect);
        if (token.kind == SqlToken::Kind::comment) continue;
        const bool is_operand = expects_operand && (is_sql_identifier(token) || SqlSecretFinder::is_value(token));
        if (!is_operand && !is_one_of(token, ")]:|.(")) return before;
        expects_operand = is_one_of(token, ":|.(");
    }
}

/// Whether the value before `rest` is compared with a secret or named as one: `md5($1) = u.password`, `'x' AS token`.
bool precedes_secret_name(std::string_view rest, SqlDialect dialect, bool is_key_secret) {
    const auto is_secret = [&](const SqlToken& name) {
        return is_secret_name(name.text) || (is_key_secret && is_key_column(name));
    };
    SqlToken token = next_sql_token(rest, dialect);
    if (is_sql_keyword(token, "IN")) {
        for (token = next_sql_token(rest, dialect); is_one_of(token, "(,.") || is_sql_identifier(token);
             token = next_sql_token(rest, dialect))
            if (is_secret(token)) return true;
        return false;
    }
    if (is_sql_identifier(token) &&
        is_secret_name(token.text)) {  // an alias without AS, unlike `USER 'a' PASSWORD 'b'`
        token = next_sql_token(rest, dialect);
        return token.kind == SqlToken::Kind::end || is_one_of(token, ",;)") || is_sql_keyword(token, "FROM");
    }
    if (!is_one_of(token, "=<!@&") && !is_sql_keyword(token, "AS")) return false;
    do {
        token = next_sql_token(rest, dialect);
    } while (is_one_of(token, "=>@&"));
    for (; is_sql_identifier(token); token = next_sql_token(rest, dialect)) {
        if (is_secret(token)) return true;
        if (!is_one_of(next_sql_token(rest, dialect), ".(")) break;
    }
    return false;
}

/// Whether a value can reach a secret column through a table in the statement: `SET password = v.p FROM (VALUES ...) v`.
bool derives_secret(std::string_view sql, SqlDialect dialect) {
    constexpr std::string_view WRITES[] = {"INSERT", "UPDATE", "MERGE", "REPLACE"};
    constexpr std::string_view BEFORE_TABLE[] = {"FROM", "USING", "JOIN", "AS", "MATERIALIZED", "LATERAL"};
    bool writes = false;
    bool has_values = false;
    bool has_subquery = false;
    SqlToken previous;
    bool opens_table = false;
    for (SqlToken token; (token = next_sql_token(sql, dialect)).kind != SqlToken::Kind::end;) {
        if (token.kind == SqlToken::Kind::comment) continue;
        writes |= is_sql_keyword(token, WRITES) && !is_sql_keyword(previous, "FOR");
        has_values |= (opens_table && is_sql_keyword(token, "VALUES")) || is_sql_keyword(token, "UNNEST");
        has_subquery |= opens_table && is_sql_keyword(token, "SELECT");
        opens_table = token.is('(') && (opens_table || previous.is(',') || is_sql_keyword(previous, BEFORE_TABLE));
        previous = token;
    }
    return has_values || (writes && has_subquery);
}

std::string_view sql_operation(std::string_view sql, SqlDialect dialect) {
    SqlToken token = next_sql_token(sql, dialect);
    while (token.kind == SqlToken::Kind::comment || token.is('('))
        token = next_sql_token(sql, dialect);
    const std::string_view operation = find_sql_keyword(SQL_OPERATIONS, token.text);
    return operation.empty() ? OTHER_OPERATION : operation;
}

/// Whether a string is not closed or runs into a word, as in `'O'Brien'`. Strings and code cannot be told apart after that.
bool has_quoting_error(std::string_view sql, bool truncated, SqlDialect dialect) {
    if (sql.find('\'') == sql.npos) return false;
    for (SqlToken token; (token = next_sql_token(sql, dialect)).kind != SqlToken::Kind::end;) {
        if (token.kind != SqlToken::Kind::string || token.text.substr(0, 2).find('\'') == sql.npos) continue;
        const bool is_closed = token.text.ends_with('\'') && token.text.find('\'') + 1 < token.text.size();
        if (sql.empty() ? !truncated && !is_closed : std::isalnum(static_cast<unsigned char>(sql[0])) != 0) return true;
    }
    return false;
}

/// Where a password without single quotes begins in a statement such as `ALTER USER a PASSWORD x`; `npos` if none does.
size_t find_unquoted_password(std::string_view sql, SqlDialect dialect) {
    constexpr std::string_view ACCOUNTS[] = {"USER", "ROLE"};
    constexpr std::string_view BEFORE[] = {"PASSWORD", "BY"};
    constexpr std::string_view OPTIONS[] = {"NULL", "PASSWORD", "RANDOM", "EXPIRE", "HISTORY", "REUSE", "REQUIRE", "U"};
    std::string_view rest = sql;
    (void)next_sql_token(rest, dialect);
    SqlToken previous = next_sql_token(rest, dialect);
    if (!is_sql_keyword(previous, ACCOUNTS)) return sql.npos;
    for (SqlToken token; (token = next_sql_token(rest, dialect)).kind != SqlToken::Kind::end; previous = token)
        if (is_sql_keyword(previous, BEFORE) && is_sql_identifier(token) && !is_sql_keyword(token, OPTIONS))
            return sql.size() - rest.size() - token.text.size();
    return sql.npos;
}

/// An ORM's list of columns can fill the limit, although FROM and WHERE tell its queries apart.
std::string shorten_select_list(std::string_view sql, SqlDialect dialect, size_t kept_bytes_min) {
    std::string_view rest = sql;
    size_t kept = 0;
    int depth = 0;
    for (SqlToken token; (token = next_sql_token(rest, dialect)).kind != SqlToken::Kind::end && !token.is(';');) {
        const size_t end = sql.size() - rest.size();
        depth += is_one_of(token, "([") ? 1 : is_one_of(token, ")]") ? -1 : 0;
        if (depth == 0 && token.is(',') && kept == 0 && end >= kept_bytes_min) kept = end;
        if (depth != 0 || !is_sql_keyword(token, "FROM")) continue;
        if (kept == 0) break;
        return fmt::format("{} ... {}{}", sql.substr(0, kept), token.text, rest);
    }
    return std::string(sql);
}

/// What an earlier pass over the statement has found to be secret.
enum class SqlSecrets : uint8_t { named, key_too, all_values };

SqlStatement redact_statement(std::string_view sql,
                              bool truncated,
                              SqlDialect dialect,
                              const ParserOptions& options,
                              SqlSecrets secrets = SqlSecrets::named) {
    const bool all_values = secrets == SqlSecrets::all_values;
    const bool is_key_secret = secrets == SqlSecrets::key_too;
    using Kind = SqlToken::Kind;
    SqlStatement statement{.operation = sql_operation(sql, dialect)};
    SqlSecretFinder finder(is_key_secret);
    bool names_key = false;
    bool names_secret = false;
    bool mentions_secret = false;  // in a string too
    PositionSet seen_parameters;
    std::string redacted;
    size_t copied = 0;
    std::string_view after_expression = sql;  // shared by the operands of a concatenation
    std::string_view rest = sql;
    for (SqlToken token; (token = next_sql_token(rest, dialect)).kind != Kind::end;) {
        bool secret = options.redact && token.kind != Kind::comment && finder.is_secret(token);
        mentions_secret |= finder.follows_secret_name() || finder.has_session_table();
        names_secret |= finder.follows_secret_name() && is_sql_identifier(token);
        names_key |= is_key_column(token);
        secret |= all_values && SqlSecretFinder::is_value(token);
        if (options.redact && !secret && (token.kind == Kind::string || token.kind == Kind::placeholder)) {
            if (rest.size() < after_expression.size()) after_expression = skip_rest_of_expression(rest, dialect);
            secret = precedes_secret_name(after_expression, dialect, is_key_secret);
        }
        if (token.kind == Kind::placeholder) {
            const uint64_t position =
                token.text[0] == '$' ? parse_uint(token.text.substr(1)).value_or(0) - 1 : statement.parameter_count;
            ++statement.parameter_count;
            if (position < 63) seen_parameters.add(position);
            if (secret) statement.secret_parameters.add(position);
            continue;
        }
        if (options.redact && (token.kind == Kind::string || token.kind == Kind::comment))
            secret = secret || embeds_credential(token.text) || has_nested_sql_secret(token);
        if (options.redact && (token.kind == Kind::string || token.text.starts_with("0x")))
            secret = secret || Redactor().has_encoded_secret(token.text);
        if (!secret) continue;
        const size_t end = sql.size() - rest.size();
        redacted.append(sql.substr(copied, end - token.text.size() - copied));
        const bool comment = token.kind == Kind::comment;
        redacted.append(comment ? "/*" : "'").append(REDACTED_VALUE).append(comment ? "*/" : "'");
        copied = end;
    }
    // A truncated statement may name a secret later.
    if ((names_secret || (truncated && options.redact)) && !all_values && derives_secret(sql, dialect))
        return redact_statement(sql, truncated, dialect, options, SqlSecrets::all_values);
    if (names_key && secrets == SqlSecrets::named &&
        ((truncated && options.redact) || (mentions_secret && names_secret_table(sql, dialect))))
        return redact_statement(sql, truncated, dialect, options, SqlSecrets::key_too);
    // The part that was not captured can use any other parameter as a credential.
    if (truncated && options.redact) statement.secret_parameters.bits |= ~seen_parameters.bits;
    statement.has_secrets = copied > 0 || !statement.secret_parameters.empty();
    // Only PostgreSQL's result rows are stored.
    if (mentions_secret && dialect == SqlDialect::pgsql)
        statement.has_secrets = statement.has_secrets || selects_renamed_secret(sql);
    if (copied > 0) sql = redacted.append(sql.substr(copied));
    if (sql.size() > row_text_limit(options) && statement.operation == "SELECT")
        sql = redacted = shorten_select_list(sql, dialect, row_text_limit(options) / 4);
    statement.text = limit_text(sql, row_text_limit(options), truncated);
    return statement;
}

}  // namespace

SqlStatement read_sql_statement(std::string_view sql,
                                bool truncated,
                                SqlDialect dialect,
                                const ParserOptions& options) {
    if (!options.keeps_values()) {
        StatementShape shape = without_literals(sql, truncated, dialect);
        const std::string_view operation = sql_operation(sql, dialect);
        const size_t limit = row_text_limit(options);
        const bool is_whole = !shape.is_truncated && shape.text.size() <= limit;
        if (!is_whole && operation == "SELECT") shape.text = shorten_select_list(shape.text, dialect, limit / 4);
        return {.text = limit_text(shape.text, limit, shape.is_truncated),
                .operation = operation,
                .secret_parameters = PositionSet::all(),
                .has_secrets = true,
                .is_unexamined = is_whole && !shape.had_strings};
    }
    SqlStatement out = redact_statement(sql, truncated, dialect, options);
    if (!options.redact) return out;
    size_t end =
        out.operation == "CREATE" || out.operation == "ALTER" ? find_unquoted_password(sql, dialect) : sql.npos;
    if (has_quoting_error(sql, truncated, dialect) && (out.has_secrets || contains_secret_name(sql)))
        end = std::min(end, sql.find('\''));
    if (end == sql.npos) return out;
    out.text = redact_statement(sql.substr(0, end), false, dialect, options).text.append(REDACTED_VALUE);
    out.secret_parameters = PositionSet::all();
    out.has_secrets = true;
    return out;
}

SqlStatement statement_prepared_earlier(std::string_view name, const ParserOptions& options) {
    constexpr size_t name_bytes_max = 64;
    std::string text(PREPARED_EARLIER);
    if (!name.empty()) text += ": " + limit_value(name, name_bytes_max);
    // A name is valid only within its connection.
    if (options.connection_number != 0) text += fmt::format(" (connection {})", options.connection_number);
    return {.text = std::move(text),
            .operation = "EXECUTE",
            .secret_parameters = options.redact ? PositionSet::all() : PositionSet(),
            .has_secrets = options.redact};
}

Match match_sql_text(std::string_view text) {
    constexpr size_t examined_bytes = 12;  // more than the longest keyword
    const size_t begin = text.find_first_not_of(" \t\r\n(");
    if (begin == std::string_view::npos) return Match::need_more;
    text = text.substr(begin, examined_bytes);
    const auto is_letter = [](char c) { return (c | 0x20) >= 'a' && (c | 0x20) <= 'z'; };
    const auto word_size = static_cast<size_t>(std::ranges::find_if_not(text, is_letter) - text.begin());
    if (word_size == text.size()) return word_size < examined_bytes ? Match::need_more : Match::no;
    if (!find_sql_keyword(SQL_OPERATIONS, text.substr(0, word_size)).empty()) return Match::from_client;
    // A leading comment, as ORMs and proxies add.
    const Match comment = match_prefix(text, text[0] == '-' ? "--" : text[0] == '#' ? "#" : "/*", Match::from_client);
    if (comment != Match::from_client) return comment;
    const auto is_control = [](unsigned char c) { return c < ' ' && std::isspace(c) == 0; };
    if (std::ranges::any_of(text.substr(0, 6), is_control)) return Match::no;
    return text.size() < 6 ? Match::need_more : Match::from_client;
}

ExecutionText::ExecutionText(const SqlStatement& statement, size_t limit)
    : statement_(statement), text_("query=[" + statement.text + "] params=["), limit_(text_.size() + limit) {}

void ExecutionText::add(std::string_view value, bool truncated) {
    if (text_.size() >= limit_) truncate();
    if (full_) return;
    const size_t room = limit_ - text_.size();
    if (count_ > 0) text_ += ", ";
    if (statement_.secret_parameters.has(count_++)) {
        text_ += REDACTED_VALUE;
        return;
    }
    text_ += limit_value(value, room, truncated);
    full_ = text_.ends_with(TRUNCATED_SUFFIX);
}

void ExecutionText::truncate() {
    if (!std::exchange(full_, true)) text_ += TRUNCATED_SUFFIX;
}

std::string ExecutionText::finish() {
    text_ += ']';
    return std::move(text_);
}

}  // namespace belfry::capture
