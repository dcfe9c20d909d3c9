#include "capture/protocol/embedded_sql.h"

#include "capture/protocol/sql_secret_finder.h"

namespace belfry::capture {
namespace {

std::string_view redacted_sql_string(std::string_view literal) {
    return literal.starts_with('"') ? R"("[token]")" : "'[token]'";
}

bool has_sql_quote(std::string_view text) {
    return std::ranges::any_of(std::string_view("'\"$"), [text](char quote) { return text.find(quote) != text.npos; });
}

bool is_sql_word_byte(unsigned char c) {
    return std::isalnum(c) != 0 || c == '_';
}

/// Verbs that are common in prose count only with a keyword after them.
bool begins_sql(std::string_view word, std::string_view rest) {
    constexpr size_t EXAMINED_BYTES_MAX = 128;
    static constexpr std::string_view DISTINCTIVE[] = {"SELECT", "INSERT",  "MERGE",   "WHERE",  "GRANT",
                                                       "ALTER",  "EXECUTE", "PREPARE", "PERFORM"};
    struct Phrase {
        std::string_view verb;
        std::string_view keyword;
        int distance_max;  // in tokens
    };
    static constexpr Phrase PHRASES[] = {{"UPDATE", "SET", 16},
                                         {"REPLACE", "INTO", 2},
                                         {"SET", "PASSWORD", 1},
                                         {"CREATE", "USER", 3},
                                         {"CREATE", "ROLE", 3}};
    if (rest.empty() || std::isspace(static_cast<unsigned char>(rest[0])) == 0) return false;
    return !find_sql_keyword(DISTINCTIVE, word).empty() || std::ranges::any_of(PHRASES, [&](const Phrase& phrase) {
        if (!equals_ignoring_case(phrase.verb, word)) return false;
        std::string_view after = rest.substr(0, EXAMINED_BYTES_MAX);
        for (int distance = 0; distance < phrase.distance_max; ++distance)
            if (is_sql_keyword(next_sql_token(after, SqlDialect::mysql), phrase.keyword)) return true;
        return false;
    });
}

/// Finds the statements in a text, whose dialect is unknown.
class EmbeddedSqlPass {
  public:
    EmbeddedSqlPass(std::string_view text, int depth)
        : text_(text),
          rest_(text),
          depth_(depth),
          dialect_(text.find('`') != text.npos || text.find("\\'") != text.npos ? SqlDialect::mysql
                                                                                : SqlDialect::pgsql) {}

    [[nodiscard]] std::optional<std::string> run() {
        while (!rest_.empty()) {
            const std::string_view word(rest_.begin(), std::ranges::find_if_not(rest_, is_sql_word_byte));
            if (begins_sql(word, rest_.substr(word.size())))
                read_statement();
            else
                rest_.remove_prefix(std::min(rest_.size(), word.size() + 1));
        }
        if (copied_ == 0) return std::nullopt;
        return std::move(out_.append(text_.substr(copied_)));
    }

    [[nodiscard]] static bool nests_secret(const SqlToken& token, int depth) {
        constexpr int DEPTH_MAX = 3;
        if (token.kind != Kind::string && token.kind != Kind::comment && token.kind != Kind::quoted_name) return false;
        if (depth == DEPTH_MAX || !has_sql_quote(token.text.substr(1, token.text.size() - 2))) return false;
        std::string content(token.text.substr(1));
        std::erase(content, '\\');
        return EmbeddedSqlPass(content, depth + 1).run().has_value();
    }

  private:
    using Kind = SqlToken::Kind;

    void read_statement() {
        SqlSecretFinder finder;
        quotes_names_ = false;
        for (SqlToken token; (token = next_token(token)).kind != Kind::end && !token.is(';');) {
            if (is_apostrophe(offset_of(token.text))) {
                rest_ = text_.substr(offset_of(token.text) + 1);
                return;
            }
            const bool is_secret = token.kind != Kind::comment && finder.is_secret(token) && token.kind == Kind::string;
            if (is_secret ? token.text != redacted_sql_string(token.text) : nests_secret(token, depth_))
                replace(token.text);
            if (rest_.starts_with("\n[\"")) return;  // the parameters of a CQL row
        }
    }

    /// Adds MySQL's "strings" and SQL Server's [names].
    SqlToken next_token(const SqlToken& previous) {
        constexpr std::string_view BEFORE_NAME[] = {"INTO", "UPDATE", "FROM", "SELECT", "JOIN", "SET"};
        constexpr std::string_view BEFORE_VALUE[] = {"BY", "PASSWORD"};
        SqlToken token = next_sql_token(rest_, dialect_);
        if (token.kind == Kind::quoted_name && token.text[0] == '"') {
            quotes_names_ |= is_sql_keyword(previous, BEFORE_NAME) || previous.is('.') || rest_.starts_with('.');
            if (!quotes_names_ && (is_one_of(previous, "(,=") || is_sql_keyword(previous, BEFORE_VALUE)))
                token.kind = Kind::string;
        } else if (token.is('[') && is_one_of(previous, "(,")) {
            const std::string_view name(rest_.begin(), std::ranges::find_if_not(rest_, is_sql_word_byte));
            if (name.empty() || !rest_.substr(name.size()).starts_with(']')) return token;
            rest_.remove_prefix(name.size() + 1);
            return {.kind = Kind::word, .text = name};
        }
        return token;
    }

    /// As in "it's", which shows that the text is prose.
    [[nodiscard]] bool is_apostrophe(size_t at) const {
        constexpr std::string_view ENDINGS[] = {"'s ", "'t ", "'d ", "'m ", "'re ", "'ve ", "'ll "};
        return at > 0 && std::isalpha(static_cast<unsigned char>(text_[at - 1])) != 0 &&
               std::ranges::any_of(ENDINGS,
                                   [&](std::string_view ending) { return text_.substr(at).starts_with(ending); });
    }

    void replace(std::string_view literal) {
        out_.append(text_.substr(copied_, offset_of(literal) - copied_)).append(redacted_sql_string(literal));
        // These are one quote, escaped for SQL or a shell. Strings and code cannot be told apart after it.
        constexpr std::string_view ESCAPED_QUOTES[] = {"''", R"('"')", R"('\'')"};
        if (std::ranges::count(ESCAPED_QUOTES, literal) != 0 && rest_.find_first_of(" \t\r\n,);") != 0) rest_ = {};
        copied_ = text_.size() - rest_.size();
    }

    [[nodiscard]] size_t offset_of(std::string_view part) const {
        return static_cast<size_t>(part.data() - text_.data());
    }

    const std::string_view text_;
    std::string_view rest_;
    const int depth_;
    const SqlDialect dialect_;
    bool quotes_names_ = false;  // the current statement has names in double quotes
    std::string out_;
    size_t copied_ = 0;  // bytes of `text_` that `out_` covers
};

}  // namespace

bool has_nested_sql_secret(const SqlToken& token) {
    return EmbeddedSqlPass::nests_secret(token, 0);
}

std::optional<std::string> redact_embedded_sql(std::string_view text) {
    // The parser has redacted the statement of an ExecutionText, which does not continue in its parameters.
    const size_t parameters = text.starts_with("query=[") ? text.find("] params=[") : text.npos;
    const size_t begin = parameters == text.npos ? 0 : parameters;
    if (!has_sql_quote(text.substr(begin))) return std::nullopt;
    std::optional<std::string> out = EmbeddedSqlPass(text.substr(begin), 0).run();
    if (out) out->insert(0, text.substr(0, begin));
    return out;
}

}  // namespace belfry::capture
