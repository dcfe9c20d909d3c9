#pragma once

#include "query/traceql/ast.h"

#include <string>
#include <string_view>

namespace belfry::traceql {

enum class TokenKind : uint8_t {
    end,
    error,
    word,       // a name of the language: status, span:id, count, ok
    attribute,  // .a, span.a, parent.resource.a
    text,
    integer,
    real,
    duration,
    op,
    left_brace,
    right_brace,
    left_paren,
    right_paren,
    comma,
    pipe,
};

struct Token {
    TokenKind kind = TokenKind::end;
    Place at;
    Op op = Op::none;
    Value value;       // integer, real, duration
    std::string text;  // of a text without its quotes; the key of an attribute
    AttributeScope scope = AttributeScope::any;
    bool of_parent = false;
};

/// Cuts the text of a query into tokens. After `error` the lexer answers `error` for ever.
class Lexer {
  public:
    explicit Lexer(std::string_view text) : text_(text) {}  // borrowed, outlives this

    [[nodiscard]] Token next();

  private:
    [[nodiscard]] Token make(TokenKind kind, size_t length);
    [[nodiscard]] Token fail(std::string sentence);
    /// Skips white space and comments. False at a comment that does not end.
    [[nodiscard]] bool skip_space();
    [[nodiscard]] Token word_or_attribute();
    [[nodiscard]] Token attribute(AttributeScope scope, bool of_parent);
    [[nodiscard]] Token quoted();
    [[nodiscard]] Token number();
    [[nodiscard]] std::string_view rest() const { return text_.substr(at_); }

    std::string_view text_;
    size_t at_ = 0;
    size_t start_ = 0;  // of the current token
    bool failed_ = false;
    std::string error_;
};

}  // namespace belfry::traceql
