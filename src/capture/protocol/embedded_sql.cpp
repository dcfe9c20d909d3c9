#include "capture/protocol/embedded_sql.h"

#include "capture/protocol/sql_secret_finder.h"

namespace belfry::capture {
namespace {

/// The first words from which the finder can follow a statement, or the size of the text.
size_t find_sql_start(std::string_view text, size_t at) {
    constexpr std::string_view WORDS[] = {"INTO", "SET", "WHERE"};
    const auto is_word_byte = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
    while (at < text.size()) {
        const std::string_view word(text.begin() + at, std::find_if_not(text.begin() + at, text.end(), is_word_byte));
        const size_t end = at + word.size();
        if (end < text.size() && std::isspace(static_cast<unsigned char>(text[end])) != 0 &&
            !find_sql_keyword(WORDS, word).empty())
            return at;
        at = end + 1;
    }
    return text.size();
}

/// As in "it's", which shows that the text is prose.
bool is_apostrophe(std::string_view text, size_t at) {
    constexpr std::string_view ENDINGS[] = {"'s ", "'t ", "'d ", "'m ", "'re ", "'ve ", "'ll "};
    return at > 0 && std::isalpha(static_cast<unsigned char>(text[at - 1])) != 0 &&
           std::ranges::any_of(ENDINGS, [&](std::string_view ending) { return text.substr(at).starts_with(ending); });
}

std::optional<std::string> redact_nested_sql(std::string_view text, int depth);

bool nests_credential(const SqlToken& token, int depth) {
    constexpr int DEPTH_MAX = 3;
    if (depth == DEPTH_MAX || token.text.find('\'', 2) >= token.text.size() - 1) return false;
    std::string content(token.text.substr(1));
    std::erase(content, '\\');
    return redact_nested_sql(content, depth + 1).has_value();
}

std::optional<std::string> redact_nested_sql(std::string_view text, int depth) {
    using Kind = SqlToken::Kind;
    const bool is_mysql = text.find('`') != text.npos || text.find("\\'") != text.npos;
    const SqlDialect dialect = is_mysql ? SqlDialect::mysql : SqlDialect::pgsql;
    std::string out;
    size_t copied = 0;
    for (size_t at = 0; (at = find_sql_start(text, at)) < text.size();) {
        SqlSecretFinder finder;
        std::string_view rest = text.substr(at);
        for (SqlToken token; (token = next_sql_token(rest, dialect)).kind != Kind::end && !token.is(';');) {
            const size_t begin = text.size() - rest.size() - token.text.size();
            if (is_apostrophe(text, begin)) {
                rest = text.substr(begin + 1);
                break;
            }
            const bool is_secret = token.kind != Kind::comment && finder.is_secret(token);
            if (token.kind != Kind::string && token.kind != Kind::comment && token.kind != Kind::quoted_name) continue;
            if (is_secret ? token.text == "'[token]'" : !nests_credential(token, depth)) continue;
            out.append(text.substr(copied, begin - copied)).append("'[token]'");
            if (token.text == "''" && rest.find_first_of(" ,);") != 0) rest = {};  // doubled quotes: the value follows
            copied = text.size() - rest.size();
        }
        at = text.size() - rest.size();
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

}  // namespace

bool has_nested_sql_secret(const SqlToken& token) {
    return nests_credential(token, 0);
}

std::optional<std::string> redact_embedded_sql(std::string_view text) {
    // The parser has redacted the statement of an ExecutionText, which does not continue in its parameters.
    const size_t parameters = text.starts_with("query=[") ? text.find("] params=[") : text.npos;
    const size_t begin = parameters == text.npos ? 0 : parameters;
    if (text.find('\'', begin) == text.npos) return std::nullopt;
    std::optional<std::string> out = redact_nested_sql(text.substr(begin), 0);
    if (out) out->insert(0, text.substr(0, begin));
    return out;
}

}  // namespace belfry::capture
