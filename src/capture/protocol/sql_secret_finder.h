#pragma once

#include "base/ascii.h"
#include "capture/protocol/row_text.h"
#include "capture/protocol/sql_statement.h"

#include <span>
#include <utility>

namespace belfry::capture {

/// Keywords between a secret's name and its value.
inline constexpr std::string_view SQL_COMPARISONS[] = {"LIKE", "ILIKE", "IN", "NOT", "TO", "IS", "CONTAINS"};
/// Keywords that end the value.
inline constexpr std::string_view SQL_CLAUSES[] = {"AND",   "OR",    "WHERE",     "FROM", "LIMIT",
                                                   "ORDER", "GROUP", "RETURNING", "VALID"};
/// Keywords between a list of columns and their values.
inline constexpr std::string_view SQL_ROW_SOURCES[] = {"VALUES", "VALUE", "OVERRIDING", "IN"};

/// Functions whose arguments include a password or a key.
inline constexpr std::string_view SQL_CRYPTOGRAPHY[] = {"CRYPT",
                                                        "HMAC",
                                                        "ENCRYPT",
                                                        "DECRYPT",
                                                        "AES_ENCRYPT",
                                                        "AES_DECRYPT",
                                                        "PGP_SYM_ENCRYPT",
                                                        "PGP_SYM_DECRYPT",
                                                        "PGP_SYM_ENCRYPT_BYTEA",
                                                        "PGP_SYM_DECRYPT_BYTEA"};

[[nodiscard]] inline std::string_view find_sql_keyword(std::span<const std::string_view> keywords,
                                                       std::string_view word) {
    for (const std::string_view keyword : keywords)
        if (keyword.size() == word.size() && equals_ignoring_case(keyword, word)) return keyword;
    return {};
}

[[nodiscard]] inline bool is_sql_keyword(const SqlToken& token, std::span<const std::string_view> keywords) {
    return token.kind == SqlToken::Kind::word && !find_sql_keyword(keywords, token.text).empty();
}

[[nodiscard]] inline bool is_sql_keyword(const SqlToken& token, std::string_view keyword) {
    return is_sql_keyword(token, std::span(&keyword, 1));
}

[[nodiscard]] inline bool is_sql_identifier(const SqlToken& token) {
    return token.kind == SqlToken::Kind::word || token.kind == SqlToken::Kind::quoted_name;
}

[[nodiscard]] inline bool is_one_of(const SqlToken& token, std::string_view symbols) {
    return token.kind == SqlToken::Kind::symbol && symbols.find(token.text[0]) != std::string_view::npos;
}

/// In a table with a secret name, such as `authtoken_token`, this column holds the secret.
[[nodiscard]] inline bool is_key_column(const SqlToken& token) {
    return is_sql_keyword(token, "KEY") || token.text == "\"key\"" || token.text == "`key`";
}

/// In a table of sessions, this column can hold it too.
[[nodiscard]] inline bool is_id_column(const SqlToken& token) {
    return is_sql_keyword(token, "ID") || equals_ignoring_case(token.text, "\"id\"") ||
           equals_ignoring_case(token.text, "`id`");
}

[[nodiscard]] inline bool is_session_table(std::string_view name) {
    constexpr std::string_view word = "session";
    name = name.substr(0, name.find_last_not_of("\"`sS") + 1);
    return name.size() >= word.size() && equals_ignoring_case(name.substr(name.size() - word.size()), word);
}

/// Follows the tokens of a statement and says which are in a list of tables, as in `FROM ONLY public.a, b JOIN c`.
class SqlTableList {
  public:
    bool contains(const SqlToken& token) {
        static constexpr std::string_view STARTS[] = {"FROM", "JOIN", "UPDATE", "INTO", "TABLE"};
        static constexpr std::string_view ENDS[] = {"WHERE", "SET", "SELECT", "VALUES", "ORDER", "GROUP", "RETURNING"};
        const bool starts = is_sql_keyword(token, STARTS) || (token.is(',') && (in_clause_ & 1U) != 0);
        const bool follows_start = std::exchange(after_start_, starts || (after_start_ && token.is('(')));
        if (starts) {
            in_clause_ |= 1U;
            is_open_ = true;
        } else if (token.is('(')) {
            in_clause_ = in_clause_ << 1U | (follows_start ? 1U : 0U);
            is_open_ = follows_start;
        } else if (token.is(')')) {
            in_clause_ >>= 1U;
            is_open_ = false;
        } else if ((in_clause_ & 1U) != 0) {
            if (token.is(';') || is_sql_keyword(token, ENDS)) in_clause_ ^= 1U;
            is_open_ = is_open_ && (in_clause_ & 1U) != 0 && !is_sql_keyword(token, "ON");
        }
        return is_open_;
    }

  private:
    uint64_t in_clause_ = 0;  // a bit for each pair of parentheses, from the innermost
    bool is_open_ = false;    // in such a clause, and not in a join condition
    bool after_start_ = false;
};

[[nodiscard]] inline bool names_secret_table(std::string_view sql, SqlDialect dialect) {
    SqlTableList tables;
    for (SqlToken token; (token = next_sql_token(sql, dialect)).kind != SqlToken::Kind::end;)
        if (token.kind != SqlToken::Kind::comment && tables.contains(token) && is_secret_name(token.text)) return true;
    return false;
}

/// Whether a string or comment holds a statement or connection string with a password, as the body of a DO block can.
[[nodiscard]] inline bool embeds_credential(std::string_view text) {
    for (size_t at = 0; at + 8 < text.size(); ++at) {
        const char letter = static_cast<char>(text[at] | 0x20);
        if (letter == 'i' && equals_ignoring_case(text.substr(at, 11), "identified ")) return true;
        if (letter != 'p' || !equals_ignoring_case(text.substr(at, 8), "password")) continue;
        const size_t next = text.find_first_not_of(" \t\r\nE", at + 8);
        if (next < text.size() - 1 && std::string_view("='\\$(%").find(text[next]) != std::string_view::npos)
            return true;
    }
    return false;
}

/// A statement whose password is added from later arguments, by `format` or by concatenation.
[[nodiscard]] inline bool is_credential_template(const SqlToken& token) {
    if (token.kind != SqlToken::Kind::string) return false;
    const std::string_view text = token.text;
    const bool is_open = text.size() > 2 && std::string_view(" '\"=").find(text[text.size() - 2]) != text.npos;
    return (is_open || text.find("%L") != text.npos || text.find("%s") != text.npos) && embeds_credential(text);
}

/// Follows the tokens of a statement and says which values are credentials. It errs on the side of redaction.
class SqlSecretFinder {
  public:
    /// `is_key_secret`: `key` is a secret name even before a table with a secret name.
    explicit SqlSecretFinder(bool is_key_secret = false)
        : is_key_secret_(is_key_secret), has_secret_table_(is_key_secret) {}

    /// Whether `token` is a literal or placeholder that holds a credential.
    bool is_secret(const SqlToken& token) {
        if (token.is(';')) {
            *this = SqlSecretFinder(is_key_secret_);
            return false;
        }
        const bool extends_name = after_secret_name_ && extends_secret_name(token);
        if (!extends_name) follow_named_value(token);
        follow_secret_expression(token);
        follow_columns(token);
        follow_execute(token);
        if (is_sql_keyword(token, "IDENTIFIED") || is_credential_template(token) ||
            (after_set_ && is_sql_keyword(token, "PASSWORD")))
            rest_is_secret_ = true;
        after_set_ = std::exchange(at_start_, false) && is_sql_keyword(token, "SET");
        const bool secret = is_value(token) && (rest_is_secret_ || value_depth_ >= 0 || in_secret_column());
        const bool secret_name =
            is_name(token) && (is_secret_name(token.text) || (has_secret_table_ && is_key_column(token)) ||
                               (has_session_table_ && is_id_column(token)));
        if (tables_.contains(token)) {
            has_session_table_ = has_session_table_ || is_session_table(token.text);
            has_secret_table_ = has_secret_table_ || has_session_table_ || secret_name;
        }
        after_secret_name_ = secret_name || extends_name || is_sql_keyword(token, SQL_CRYPTOGRAPHY);
        follow_set_config(token, secret_name);
        follow_brackets(token, secret_name);
        return secret;
    }

    [[nodiscard]] bool follows_secret_name() const { return after_secret_name_; }
    [[nodiscard]] bool has_session_table() const { return has_session_table_; }
    static bool is_value(const SqlToken& token) {
        return token.kind == Kind::string || token.kind == Kind::number || token.kind == Kind::placeholder;
    }

  private:
    using Kind = SqlToken::Kind;
    /// How far the tokens are past parentheses that contain a secret name.
    enum class Expression : uint8_t { none, closed, compared, equated };

    /// A string counts as a name in a map literal and with MySQL's ANSI_QUOTES.
    static bool is_name(const SqlToken& token) {
        return token.kind == Kind::word || token.kind == Kind::quoted_name || token.kind == Kind::string;
    }

    /// `lower(password) = ...`, `settings['password'][1] = ...` and `CAST(password AS text) = ...` compare the secret too.
    bool extends_secret_name(const SqlToken& token) {
        if (value_depth_ >= 0) return false;
        if (token.is('[')) ++subscript_depth_;
        if (subscript_depth_ > 0) {
            if (token.is(']')) --subscript_depth_;
            return true;
        }
        const bool is_qualifier = is_sql_keyword(token, "AS") || is_sql_keyword(token, "COLLATE");
        return (std::exchange(after_qualifier_, is_qualifier) && is_sql_identifier(token)) || is_qualifier ||
               is_one_of(token, ")]") || is_sql_keyword(token, "END");
    }

    /// `PASSWORD 'x'`, `token = lower($1)`
    void follow_named_value(const SqlToken& token) {
        // The FROM of IS DISTINCT FROM begins no clause.
        if (std::exchange(after_distinct_, is_sql_keyword(token, "DISTINCT")) && is_sql_keyword(token, "FROM")) return;
        if (value_depth_ == depth_ && (is_one_of(token, ",)]}") || is_sql_keyword(token, SQL_CLAUSES)))
            value_depth_ = -1;
        if (!after_secret_name_ || value_depth_ >= 0) return;
        const bool prefix = is_sql_keyword(token, "U") || (token.kind == Kind::word && token.text[0] == '_');
        if (is_value(token) || prefix || is_one_of(token, "=<>!~:(+-@&?#|") || is_sql_keyword(token, SQL_COMPARISONS))
            value_depth_ = depth_;
    }

    /// `lower(password::text) = 'x'`, `coalesce(token, '') IN ('x', 'y')`
    void follow_secret_expression(const SqlToken& token) {
        const Expression before = std::exchange(expression_, Expression::none);
        if (token.is(')') && depth_ > 0 && depth_ == secret_name_depth_) {
            --secret_name_depth_;
            expression_ = Expression::closed;
        } else if (before != Expression::none &&
                   (is_one_of(token, "=<>!~:@&?#") || is_sql_keyword(token, SQL_COMPARISONS))) {
            expression_ = token.is('=') ? Expression::equated : Expression::compared;
        } else if (before > Expression::closed && value_depth_ < 0) {
            // `follow_columns` tells the members of a tuple apart.
            if (before != Expression::equated || !token.is('(')) value_depth_ = depth_;
        }
    }

    /// `(name, password) VALUES ('a', 'x'), ('b', 'y')`
    void follow_columns(const SqlToken& token) {
        const PositionSet names = std::exchange(closed_list_, {});
        const bool query = is_sql_keyword(token, "SELECT") || is_sql_keyword(token, "WITH");
        if (!names.empty() && (query || is_one_of(token, "=(") || is_sql_keyword(token, SQL_ROW_SOURCES))) {
            secret_columns_ = names;
            row_depth_ = depth_ + 1;
        }
        // The columns of a query cannot be told apart without parsing it.
        if (query && !secret_columns_.empty()) rest_is_secret_ = true;
    }

    /// `EXECUTE name('x')`, `EXECUTE name USING 'x'`. The statement that gets the values is unknown.
    void follow_execute(const SqlToken& token) {
        if (tokens_from_execute_ > 0) ++tokens_from_execute_;
        if (is_sql_keyword(token, "EXECUTE")) tokens_from_execute_ = 1;
        if ((tokens_from_execute_ == 3 && token.is('(')) ||
            (tokens_from_execute_ > 0 && is_sql_keyword(token, "USING")))
            rest_is_secret_ = true;
    }

    /// `set_config('app.secret', 'x', false)`
    void follow_set_config(const SqlToken& token, bool secret_name) {
        if (is_sql_keyword(token, "SET_CONFIG")) sets_config_ = true;
        if (sets_config_ && secret_name) rest_is_secret_ = true;
    }

    void follow_brackets(const SqlToken& token, bool secret_name) {
        if (secret_name) {
            open_list_.add(list_index_);
            secret_name_depth_ = depth_;
        }
        if (is_one_of(token, "([{")) {
            if (++depth_ == row_depth_) column_ = 0;
            open_list_ = {};
            list_index_ = 0;
        } else if (is_one_of(token, ")]}")) {
            if (depth_ > 0) --depth_;
            closed_list_ = std::exchange(open_list_, {});
        } else if (token.is(',')) {
            if (depth_ == row_depth_) ++column_;
            ++list_index_;
        }
    }

    [[nodiscard]] bool in_secret_column() const { return depth_ >= row_depth_ && secret_columns_.has(column_); }

    int depth_ = 0;
    bool at_start_ = true;
    bool after_set_ = false;  // a statement that begins with SET, unlike the clause of UPDATE
    bool after_secret_name_ = false;
    bool after_qualifier_ = false;  // AS or COLLATE after a secret name
    int subscript_depth_ = 0;       // after a secret name
    int secret_name_depth_ = 0;     // of the innermost open brackets around the last secret name
    Expression expression_ = Expression::none;
    bool after_distinct_ = false;
    SqlTableList tables_;
    bool is_key_secret_;
    bool has_secret_table_;
    bool has_session_table_ = false;
    int tokens_from_execute_ = 0;
    bool sets_config_ = false;
    bool rest_is_secret_ = false;
    int value_depth_ = -1;  // of the expression that is a secret's value; -1 outside one

    PositionSet open_list_;    // secret names in the innermost brackets
    PositionSet closed_list_;  // the same, if the previous token closed them
    uint64_t list_index_ = 0;
    PositionSet secret_columns_;
    int row_depth_ = 0;
    uint64_t column_ = 0;
};

}  // namespace belfry::capture
