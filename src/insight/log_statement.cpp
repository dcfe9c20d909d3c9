#include "insight/log_statement.h"

#include "base/ascii.h"
#include "base/utf8.h"
#include "query/literal.h"
#include "query/logql/found_patterns.h"

namespace belfry::insight {
namespace {

constexpr std::string_view LOG_PLACEHOLDER = "<_>";
constexpr size_t STATEMENT_WORDS_MAX = 48;  // what follows is mostly payload
constexpr size_t EXCERPT_HEAD_BYTES = 70;
constexpr size_t EXCERPT_TAIL_BYTES = 90;  // wrapped errors end with their cause
constexpr size_t FILTER_BYTES_MIN = 3;

/// The first quoted value that follows one of `keys`, with its escapes, as a line filter sees it.
std::string_view quoted_log_field(std::string_view line, std::initializer_list<std::string_view> keys) {
    for (const std::string_view key : keys) {
        const size_t at = line.find(key);
        const size_t quote = at == line.npos ? at : line.find_first_not_of(' ', at + key.size());
        if (quote == line.npos || line[quote] != '"') continue;
        size_t end = quote + 1;
        while (end < line.size() && line[end] != '"')
            end += line[end] == '\\' ? 2U : 1U;
        return line.substr(quote + 1, end - quote - 1);
    }
    return {};
}

std::pair<std::string_view, std::string_view> message_and_error(std::string_view line) {
    if (line.starts_with('{')) {
        const std::string_view message = quoted_log_field(line, {"\"msg\":", "\"message\":", "\"event\":"});
        if (message.empty()) return {line, {}};
        return {message, quoted_log_field(line, {"\"error\":", "\"err\":"})};
    }
    if (const std::string_view message = quoted_log_field(line, {" msg="}); !message.empty())
        return {message, quoted_log_field(line, {" error=", " err="})};
    line = line.substr(0, line.find_last_not_of("\r\n") + 1);
    const size_t first_end = line.find('\n');
    if (first_end == line.npos) return {line, {}};
    const std::string_view last = line.substr(line.rfind('\n') + 1);
    return {line.substr(0, first_end), last.starts_with(' ') || last.starts_with('\t') ? std::string_view() : last};
}

/// The text between the placeholders, trimmed and as far as it is valid UTF-8. Skips mere punctuation.
std::vector<std::string_view> constant_parts(std::string_view pattern) {
    constexpr std::string_view BLANKS = " \t\r\n";
    std::vector<std::string_view> out;
    while (!pattern.empty()) {
        std::string_view part = pattern.substr(0, pattern.find(LOG_PLACEHOLDER));
        pattern.remove_prefix(std::min(pattern.size(), part.size() + LOG_PLACEHOLDER.size()));
        part = part.substr(0, utf8_prefix(part));
        if (part.find_first_not_of(" \t\r\n\"'=,;:()[]{}|-") == part.npos) continue;
        part.remove_prefix(part.find_first_not_of(BLANKS));
        out.push_back(part.substr(0, part.find_last_not_of(BLANKS) + 1));
    }
    return out;
}

/// A level, the name of a trace or span ID, or punctuation.
bool is_log_header_part(std::string_view part) {
    constexpr std::string_view WORDS[] = {"debug", "info", "warn", "warning", "error", "fatal", "traceid", "spanid"};
    std::string word = lower(part);
    std::erase_if(word, [](char c) { return std::string_view(" _.-:=,|[]").find(c) != std::string_view::npos; });
    return word.empty() || std::ranges::find(WORDS, word) != std::end(WORDS);
}

/// Skips header words, and a qualified logger name that a separator follows.
std::string_view without_log_header(std::string_view text) {
    for (size_t end = text.find(' '); end != text.npos; end = text.find(' ')) {
        const std::string_view word = text.substr(0, end);
        const std::string_view rest = text.substr(std::min(text.size(), text.find_first_not_of(' ', end)));
        const bool is_logger = std::ranges::count(word, '.') >= 2 && !word.ends_with(':') &&
                               (rest.starts_with("- ") || rest.starts_with(": ") || rest.starts_with("… "));
        const bool is_prose = word == "error" || word == "Error";
        if (is_prose || (!is_logger && !is_log_header_part(word) && word != "…")) break;
        text = rest;
    }
    return text;
}

}  // namespace

std::string_view log_statement_of(std::string_view line, std::string& buffer) {
    const auto [message, error] = message_and_error(line);
    const std::string_view head = logql::FoundPatterns::first_words(message, STATEMENT_WORDS_MAX);
    if (error.empty()) return head;
    buffer =
        fmt::format("{} {} {}", head, LOG_PLACEHOLDER, logql::FoundPatterns::first_words(error, STATEMENT_WORDS_MAX));
    return buffer;
}

std::string log_pattern_filters(std::string_view pattern) {
    std::string out;
    for (const std::string_view part : constant_parts(pattern))
        if (part.size() >= FILTER_BYTES_MIN) query::append_quoted(out.append(" |= "), part);
    return out;
}

std::string log_pattern_excerpt(std::string_view pattern) {
    std::string out;
    for (const std::string_view part : constant_parts(pattern))
        if (!is_log_header_part(part)) out.append(out.empty() ? "" : " … ").append(part);
    std::ranges::replace_if(
        out, [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
    out = std::string(without_log_header(out));
    if (out.size() <= EXCERPT_HEAD_BYTES + EXCERPT_TAIL_BYTES) return out.empty() ? "…" : out;
    const std::string_view head =
        std::string_view(out).substr(0, std::min(EXCERPT_HEAD_BYTES, out.rfind(' ', EXCERPT_HEAD_BYTES)));
    const size_t tail = std::min(out.size(), out.find(' ', out.size() - EXCERPT_TAIL_BYTES));
    return out.substr(0, utf8_prefix(head)) + " …" + out.substr(tail);
}

}  // namespace belfry::insight
