#include "redact/lexer.h"

namespace belfry::redact {

size_t Lexer::skip(size_t at, std::string_view bytes) const {
    while (is_any_of(byte(at), bytes))
        ++at;
    return at;
}

size_t Lexer::skip_back(size_t at, std::string_view bytes) const {
    while (is_any_of(byte(at - 1), bytes))
        --at;
    return at;
}

size_t Lexer::skip_name(size_t at) const {
    while (is_name_byte(byte(at)))
        ++at;
    return at;
}

size_t Lexer::skip_name_back(size_t at) const {
    while (is_name_byte(byte(at - 1)))
        --at;
    return at;
}

size_t Lexer::skip_whitespace(size_t at) const {
    while (has(at = skip(at, WHITESPACE), "\\n"))
        at += 2;
    return at;
}

size_t Lexer::skip_whitespace_back(size_t at) const {
    while (follows(at = skip_back(at, WHITESPACE), "\\n"))
        at -= 2;
    return at;
}

size_t Lexer::skip_colors(size_t at) const {
    while (true) {
        const size_t parameters = skip_token(skip_token(at, "\x1b["), "\\u001b[");
        const size_t end = parameters == at ? at : skip(parameters, "0123456789;");
        if (parameters == at || byte(end) != 'm') return at;
        at = end + 1;
    }
}

std::string_view Lexer::quote(size_t at) const {
    constexpr size_t BACKSLASHES_MAX = 7;  // three levels of escaping
    size_t end = at;
    while (end - at < BACKSLASHES_MAX && byte(end) == '\\')
        ++end;
    if (is_any_of(byte(end), "\"'`")) return part(at, end + 1);
    return has(at, "\\x22") ? "\\x22" : "";
}

Enclosed Lexer::string(size_t at, std::string_view quote) const {
    const size_t begin = at + quote.size();
    if (quote == "\\x22" || quote == "\"\"") {  // the latter is JSON in CSV
        size_t end = find(begin, quote);
        while (end < text.size() && (follows(end, "\\x5C") || follows(end, "\\")))
            end = find(end + quote.size(), quote);
        return {begin, end, skip_token(end, quote)};
    }
    const size_t level = quote.size() - 1;
    for (size_t end = text.find(quote.back(), begin); end != text.npos; end = text.find(quote.back(), end + 1)) {
        const size_t backslashes = end - skip_back(end, "\\");
        if (backslashes < level) return {begin, end - backslashes, end - backslashes};
        if (backslashes % (2 * level + 2) != level) continue;
        if (quote != "'" || byte(end + 1) != '\'') return {begin, end - level, end + 1};
        ++end;  // SQL's escaped quote
    }
    return {begin, text.size(), text.size()};
}

Enclosed Lexer::brackets(size_t at, bool strings_only) const {
    const bool is_tuple = byte(at) == '(';
    size_t end = at + 1;
    for (size_t depth = 1; end < text.size();) {
        const char c = text[end];
        const bool is_apostrophe = c == '\'' && is_letter(byte(end - 1)) && is_letter(byte(end - 2));
        if (const std::string_view opening = quote(end); !opening.empty() && !is_apostrophe) {
            end = string(end, opening).after;
            continue;
        }
        if (is_any_of(c, is_tuple ? ")" : "]}") && --depth == 0) return {at + 1, end, end + 1};
        if (strings_only && !is_any_of(c, ",: \t\r\n")) break;
        if (is_any_of(c, is_tuple ? "(" : "[{")) ++depth;
        ++end;
    }
    return {at + 1, end, end};
}

size_t Lexer::word_end(size_t at, std::string_view stops) const {
    const auto is_quote = [&] { return is_any_of(text[at], "\"'\\") && !quote(at).empty(); };
    while (at < text.size() && !is_any_of(text[at], stops) && !is_quote())
        ++at;
    return at;
}

size_t Lexer::indentation(size_t at) const {
    const size_t line = skip_back(byte(at - 1) == ':' ? at - 1 : at, " \t-");  // the colon is of a Ruby symbol
    return line == 0 || text[line - 1] == '\n' || follows(line, "\\n") ? at - line : text.npos;
}

size_t Lexer::block_end(size_t at, size_t indentation, bool is_escaped) const {
    const auto line_break = [&](size_t end) -> size_t {
        if (!is_escaped) return is_any_of(byte(end), "\r\n") ? 1 : 0;
        return has(end, "\\n") || has(end, "\\r") ? 2 : 0;
    };
    while (true) {
        while (at < text.size() && line_break(at) == 0 && !(is_escaped && text[at] == '"'))
            at += is_escaped && text[at] == '\\' && at + 1 < text.size() ? 2U : 1U;
        size_t line = at;
        size_t first = at;
        while (line_break(first) != 0) {
            line = first + line_break(first);
            first = skip(line, " ");
        }
        // The items of a list need not be indented.
        const size_t depth = first - line + (has(first, "- ") ? 1 : 0);
        if (first == at || first == text.size() || depth <= indentation) return at;
        at = first;
    }
}

}  // namespace belfry::redact
