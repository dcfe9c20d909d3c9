#include "capture/pxtrace/lexer.h"

#include <charconv>

namespace belfry::pxtrace {
namespace {

constexpr std::string_view LONG_SYMBOLS[] = {"<<=", ">>=", "->", "++", "--", "<<", ">>", "<=", ">=", "==", "!=",
                                             "&&",  "||",  "+=", "-=", "*=", "/=", "%=", "&=", "|=", "^="};
constexpr std::string_view SHORT_SYMBOLS = "{}()[],;.?:=<>+-*/%&|^!~";
constexpr std::string_view WORD_CHARACTERS = "0123456789_abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

class Lexer {
  public:
    explicit Lexer(std::string_view program) : rest_(program) {}

    Result<Token> next() {
        TRY(skip_ignored());
        const Position start = position_;
        if (rest_.empty()) return Token{.position = start};
        const char first = rest_[0];
        if (first == '"') return string();
        if (first >= '0' && first <= '9') return integer();
        if (first == '$' || first == '@')
            return Token{first == '$' ? Token::Kind::variable : Token::Kind::map, start, take_word(1)};
        if (WORD_CHARACTERS.find(first) == std::string_view::npos) return symbol();
        if (braces_ > 0 || in_predicate_) return Token{Token::Kind::word, start, take_word(0)};
        return Token{Token::Kind::attach_point, start, take(rest_.find_first_of(" \t\r\n,{"))};
    }

  private:
    std::string take(size_t count) {
        std::string text(rest_.substr(0, count));
        for (const char c : text)
            position_ = c == '\n' ? Position{position_.line + 1, 1} : Position{position_.line, position_.column + 1};
        rest_.remove_prefix(text.size());
        return text;
    }

    std::string take_word(size_t from) { return take(rest_.find_first_not_of(WORD_CHARACTERS, from)); }

    Status skip_ignored() {
        while (true) {
            take(rest_.find_first_not_of(" \t\r\n"));
            const Position start = position_;
            if (rest_.starts_with("//") || rest_.starts_with("#include") || rest_.starts_with("#!")) {
                take(rest_.find('\n'));
            } else if (rest_.starts_with("/*")) {
                const size_t end = rest_.find("*/", 2);
                if (end == std::string_view::npos) return error_at(start, "unterminated comment");
                take(end + 2);
            } else if (rest_.starts_with('#')) {
                return error_at(start, fmt::format("the directive '{}' is not supported", take_word(1)));
            } else {
                return {};
            }
        }
    }

    Result<Token> integer() {
        Token token{Token::Kind::integer, position_, take_word(0)};
        std::string_view digits = token.text;
        const int base = digits.starts_with("0x") || digits.starts_with("0X") ? 16 : digits[0] == '0' ? 8 : 10;
        if (base == 16) digits.remove_prefix(2);
        const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), token.number, base);
        if (error == std::errc() && end == digits.data() + digits.size()) return token;
        return error_at(token.position, fmt::format("'{}' is not a 64-bit integer", token.text));
    }

    /// PxL has already replaced the escapes of a string that is not raw, so a line break is accepted here.
    Result<Token> string() {
        constexpr std::string_view ESCAPES = "nrt\"\\";
        constexpr std::string_view ESCAPED = "\n\r\t\"\\";
        Token token{Token::Kind::string, position_};
        take(1);
        while (true) {
            token.text += take(rest_.find_first_of("\"\\"));
            const Position escape_position = position_;
            if (take(1) == "\"") return token;
            if (rest_.empty()) return error_at(token.position, "unterminated string");
            const size_t escape = ESCAPES.find(take(1));
            if (escape == std::string_view::npos) return error_at(escape_position, "unsupported escape sequence");
            token.text += ESCAPED[escape];
        }
    }

    Result<Token> symbol() {
        const Position start = position_;
        for (const std::string_view known : LONG_SYMBOLS)
            if (rest_.starts_with(known)) return Token{Token::Kind::symbol, start, take(known.size())};
        const char first = rest_[0];
        if (SHORT_SYMBOLS.find(first) == std::string_view::npos) return error_at(start, "unexpected character");
        if (first == '{' || first == '}') braces_ += first == '{' ? 1 : -1;
        in_predicate_ = braces_ == 0 && (in_predicate_ || first == '/');
        return Token{Token::Kind::symbol, start, take(1)};
    }

    std::string_view rest_;
    Position position_;
    int braces_ = 0;
    bool in_predicate_ = false;
};

}  // namespace

Result<std::vector<Token>> tokenize(std::string_view program) {
    Lexer lexer(program);
    std::vector<Token> tokens;
    do {
        tokens.push_back(TRY(lexer.next()));
    } while (tokens.back().kind != Token::Kind::end);
    return tokens;
}

}  // namespace belfry::pxtrace
