#include "query/pxl/lexer.h"

#include "base/ascii.h"
#include "base/utf8.h"
#include "query/pxl/script_limits.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace belfry::pxl {
namespace {

constexpr std::string_view BYTE_ORDER_MARK = "\xEF\xBB\xBF";
constexpr std::string_view NO_BREAK_SPACE = "\xC2\xA0";  // common in text that is copied from a web page
constexpr std::string_view SETTING_PREFIX = "#px:set ";
constexpr size_t TAB_WIDTH = 8;
constexpr std::array<std::string_view, 15> LONG_SYMBOLS = {
    "==", "!=", "<=", ">=", "->", "**", "//", "+=", "-=", "*=", "/=", "%=", "&&", "||", "<>"};
constexpr std::string_view SHORT_SYMBOLS = "()[]{},:.;=<>+-*/%&|~^!@";

bool is_decimal_digit(char c) {
    return c >= '0' && c <= '9';
}

bool is_name_character(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || is_decimal_digit(c);
}

std::string with_unix_line_ends(std::string_view script) {
    if (script.starts_with(BYTE_ORDER_MARK)) script.remove_prefix(BYTE_ORDER_MARK.size());
    std::string text;
    for (size_t i = 0; i < script.size(); ++i) {
        if (script.substr(i, 2) != "\r\n") text += script[i] == '\r' ? '\n' : script[i];
    }
    return text;
}

class ScriptLexer {
  public:
    ScriptLexer(std::string_view text, SourcePosition& error_position) : rest_(text), error_position_(error_position) {}

    Result<std::vector<Token>> run() {
        TRY(indentation());
        while (!rest_.empty()) {
            start_ = position_;
            TRY(next());
        }
        if (!brackets_.empty()) {
            start_ = tokens_[brackets_.back()].position;
            return fail(fmt::format("'{}' is never closed", tokens_[brackets_.back()].text));
        }
        end_statement();
        for (; indents_.size() > 1; indents_.pop_back())
            emit(Token::Kind::dedent);
        emit(Token::Kind::end);
        return std::move(tokens_);
    }

  private:
    Error fail(std::string message) {
        error_position_ = start_;
        return {Code::invalid, std::move(message)};
    }

    std::string_view take(size_t bytes) {
        const std::string_view taken = rest_.substr(0, bytes);
        rest_.remove_prefix(taken.size());
        for (const char c : taken) {
            if (c == '\n') {
                position_ = {.line = position_.line + 1, .column = 1};
            } else if ((c & 0xC0) != 0x80) {
                ++position_.column;
            }
        }
        return taken;
    }

    bool accept(std::string_view text) { return rest_.starts_with(text) && !take(text.size()).empty(); }
    bool accept_space() { return accept(" ") || accept("\f") || accept(NO_BREAK_SPACE); }
    [[nodiscard]] char peek(size_t ahead = 0) const { return ahead < rest_.size() ? rest_[ahead] : '\0'; }

    void emit(Token::Kind kind, std::string_view text = {}) {
        tokens_.push_back({kind, std::string(text), start_, line_is_empty_});
    }

    void emit_content(Token::Kind kind, std::string_view text) {
        emit(kind, text);
        line_is_empty_ = false;
        in_statement_ = true;
    }

    void end_statement() {
        if (std::exchange(in_statement_, false)) emit(Token::Kind::newline);
    }

    Status next() {
        const char c = peek();
        if (accept_space() || accept("\t") || accept("\\\n")) return {};
        if (accept("\n")) {
            line_is_empty_ = true;
            if (!brackets_.empty()) return {};
            end_statement();
            return indentation();
        }
        if (c == '#') {
            const std::string_view comment = take(rest_.find('\n'));
            if (start_.column == 1 && comment.starts_with(SETTING_PREFIX))
                emit(Token::Kind::setting, comment.substr(SETTING_PREFIX.size()));
            return {};
        }
        if (c == '"' || c == '\'') return string("");
        if (is_decimal_digit(c) || (c == '.' && is_decimal_digit(peek(1)))) return number();
        return is_name_character(c) ? name() : symbol();
    }

    Status indentation() {
        size_t width = 0;
        while (true) {
            if (accept("\t")) {
                width += TAB_WIDTH - width % TAB_WIDTH;
            } else if (accept_space()) {
                ++width;
            } else {
                break;
            }
        }
        if (rest_.empty() || peek() == '\n' || peek() == '#') return {};
        start_ = position_;
        if (indents_.empty()) {  // a script may be indented as a whole, as it is in a string of another program
            indents_.push_back(width);
        } else if (width > indents_.back()) {
            indents_.push_back(width);
            emit(Token::Kind::indent);
        }
        for (; indents_.size() > 1 && width < indents_.back(); indents_.pop_back())
            emit(Token::Kind::dedent);
        if (width != indents_.back()) return fail("the indentation does not match any outer level");
        return {};
    }

    Status name() {
        const std::string_view word =
            take(static_cast<size_t>(std::find_if_not(rest_.begin(), rest_.end(), is_name_character) - rest_.begin()));
        if (word.size() > SCRIPT_NAME_BYTES_MAX)
            return fail(fmt::format("a name is longer than the limit of {} bytes", SCRIPT_NAME_BYTES_MAX));
        const bool is_prefix = word.size() <= 2 && word.find_first_not_of("rRbBuUfF") == std::string_view::npos;
        if (is_prefix && (peek() == '"' || peek() == '\'')) return string(lower(word));
        emit_content(Token::Kind::name, word);
        return {};
    }

    /// The parser validates the text.
    Status number() {
        size_t size = 1;
        const bool hexadecimal = peek(1) == 'x' || peek(1) == 'X';
        const auto is_exponent_sign = [&] {
            return !hexadecimal && (peek(size) == '+' || peek(size) == '-') &&
                   (peek(size - 1) == 'e' || peek(size - 1) == 'E');
        };
        while (is_name_character(peek(size)) || peek(size) == '.' || is_exponent_sign())
            ++size;
        emit_content(Token::Kind::number, take(size));
        return {};
    }

    Status string(std::string_view prefix) {
        if (prefix.find('f') != std::string_view::npos)
            return fail("f-strings are not supported in PxL; join strings with +");
        const bool raw = prefix.find('r') != std::string_view::npos;
        const std::string_view quote = take(peek(1) == peek() && peek(2) == peek() ? 3 : 1);
        std::string value;
        while (!accept(quote)) {
            if (rest_.empty() || (peek() == '\n' && quote.size() == 1)) return fail("the string is never closed");
            if (peek() != '\\') {
                value += take(1);
            } else if (raw) {
                value += take(2);
            } else {
                escape(value);
            }
        }
        emit_content(Token::Kind::string, value);
        return {};
    }

    /// An unknown escape keeps its backslash, which regular expressions rely on.
    void escape(std::string& value) {
        constexpr std::string_view letters = "abfnrtv\\'\"";
        constexpr std::string_view meanings = "\a\b\f\n\r\t\v\\'\"";
        take(1);
        if (accept("\n")) return;
        if (const size_t index = letters.find(peek()); index != std::string_view::npos) {
            take(1);
            value += meanings[index];
            return;
        }
        const size_t hex_digits = peek() == 'x' ? 2 : peek() == 'u' ? 4 : peek() == 'U' ? 8 : 0;
        const std::string_view digits = hex_digits > 0 ? rest_.substr(1, hex_digits) : rest_.substr(0, 3);
        uint32_t code_point = 0;
        const char* end =
            std::from_chars(digits.data(), digits.data() + digits.size(), code_point, hex_digits > 0 ? 16 : 8).ptr;
        const auto used = static_cast<size_t>(end - digits.data());
        if (used == 0 || used < hex_digits || code_point > 0x10FFFF || (code_point >= 0xD800 && code_point <= 0xDFFF)) {
            value += '\\';
            return;
        }
        take(hex_digits > 0 ? used + 1 : used);
        append_utf8(value, code_point);
    }

    Status symbol() {
        const bool is_long =
            std::find(LONG_SYMBOLS.begin(), LONG_SYMBOLS.end(), rest_.substr(0, 2)) != LONG_SYMBOLS.end();
        const char c = peek();
        if (!is_long && SHORT_SYMBOLS.find(c) == std::string_view::npos) return unexpected_character();
        if (c == '(' || c == '[' || c == '{') brackets_.push_back(tokens_.size());
        if (c == ')' || c == ']' || c == '}') {
            if (brackets_.empty()) return fail(fmt::format("'{}' has no opening bracket", c));
            brackets_.pop_back();
        }
        emit_content(Token::Kind::symbol, take(is_long ? 2 : 1));
        return {};
    }

    Error unexpected_character() {
        const size_t size = utf8_length(rest_);
        if (size == 0) return fail("the script is not valid UTF-8");
        const std::string_view character = rest_.substr(0, size);
        const uint32_t code_point = utf8_code_point(character);
        if (code_point >= 0x2018 && code_point <= 0x201F)
            return fail(fmt::format("{} is a typographic quotation mark; use ' or \"", character));
        if (code_point > ' ' && code_point < 0x7F) return fail(fmt::format("unexpected character '{}'", character));
        return fail(fmt::format("unexpected character U+{:04X}", code_point));
    }

    std::string_view rest_;
    SourcePosition& error_position_;
    SourcePosition position_;  // of `rest_`
    SourcePosition start_;     // of the current token
    std::vector<Token> tokens_;
    std::vector<size_t> indents_;
    std::vector<size_t> brackets_;  // the open ones, as indexes in `tokens_`
    bool line_is_empty_ = true;
    bool in_statement_ = false;
};

}  // namespace

Result<std::vector<Token>> tokenize(std::string_view script, SourcePosition& error_position) {
    if (script.size() > SCRIPT_BYTES_MAX) {
        error_position = {};
        return make_error(Code::invalid, "the script has {} bytes; the limit is {}", script.size(), SCRIPT_BYTES_MAX);
    }
    const std::string text = with_unix_line_ends(script);
    return ScriptLexer(text, error_position).run();
}

}  // namespace belfry::pxl
