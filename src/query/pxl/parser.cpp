#include "query/pxl/parser.h"

#include "base/ascii.h"
#include "base/number.h"
#include "query/pxl/lexer.h"
#include "query/pxl/script_limits.h"

#include <algorithm>
#include <charconv>

namespace belfry::pxl {
namespace {

enum class Precedence : uint8_t { any, disjunction, conjunction, negation, comparison, sum, product, sign };

struct InfixOperator {
    std::string_view token;
    std::string_view function;
    Precedence precedence;
};

constexpr InfixOperator INFIX_OPERATORS[] = {
    {"or", "logicalOr", Precedence::disjunction},
    {"and", "logicalAnd", Precedence::conjunction},
    {"==", "equal", Precedence::comparison},
    {"!=", "notEqual", Precedence::comparison},
    {"<", "lessThan", Precedence::comparison},
    {"<=", "lessThanEqual", Precedence::comparison},
    {">", "greaterThan", Precedence::comparison},
    {">=", "greaterThanEqual", Precedence::comparison},
    {"+", "add", Precedence::sum},
    {"-", "subtract", Precedence::sum},
    {"*", "multiply", Precedence::product},
    {"/", "divide", Precedence::product},
    {"%", "modulo", Precedence::product},
};

/// Python that PxL lacks, by its tokens, and what to write instead.
struct UnsupportedPython {
    std::string_view tokens;  // each between spaces
    std::string_view advice;
};

constexpr UnsupportedPython UNSUPPORTED_PYTHON[] = {
    {" if elif else ", "; use px.select(condition, a, b) or a filter, df[condition]"},
    {" for while ", "; an expression applies to all rows of a DataFrame"},
    {" lambda ", "; use def"},
    {" in ", "; use px.equals_any or px.contains"},
    {" is ", "; use =="},
    {" & && ", "; use 'and'"},
    {" | || ", "; use 'or'"},
    {" ! ", "; use 'not'"},
    {" <> ", "; use !="},
    {" ** ", "; use px.pow"},
    {" // ", "; use px.floor(a / b)"},
    {" += -= *= /= %= ", "; write the assignment in full, as in a = a + b"},
    {" @ ^ class try except finally with raise assert del global nonlocal yield async await break continue ", ""},
};
constexpr std::string_view PXL_KEYWORDS = " and or not def return import from as pass ";

bool is_listed(std::string_view list, const Token& token) {
    if (token.kind != Token::Kind::name && token.kind != Token::Kind::symbol) return false;
    return list.find(" " + token.text + " ") != std::string_view::npos;
}

const UnsupportedPython* find_unsupported(const Token& token) {
    for (const UnsupportedPython& entry : UNSUPPORTED_PYTHON) {
        if (is_listed(entry.tokens, token)) return &entry;
    }
    return nullptr;
}

std::string describe_token(const Token& token) {
    switch (token.kind) {
        case Token::Kind::string: return "a string";
        case Token::Kind::indent: return "an indented line";
        case Token::Kind::newline: return "the end of the line";
        case Token::Kind::dedent: return "the end of the function";
        case Token::Kind::end: return "the end of the script";
        default: return fmt::format("'{:.40}'", token.text);
    }
}

class ScriptParser {
  public:
    ScriptParser(std::vector<Token> tokens, SourcePosition& error_position)
        : tokens_(std::move(tokens)), error_position_(error_position) {}

    Result<std::vector<Statement>> block(Token::Kind last) {
        std::vector<Statement> statements;
        while (!accept(last))
            TRY(line(statements));
        return statements;
    }

  private:
    [[nodiscard]] const Token& peek(size_t ahead = 0) const {
        return tokens_[std::min(next_ + ahead, tokens_.size() - 1)];
    }
    [[nodiscard]] bool at(std::string_view text, size_t ahead = 0) const {
        return peek(ahead).kind != Token::Kind::string && peek(ahead).text == text;
    }
    bool advance_if(bool matches) {
        next_ += matches ? 1 : 0;
        return matches;
    }
    bool accept(std::string_view text) { return advance_if(at(text)); }
    bool accept(Token::Kind kind) { return advance_if(peek().kind == kind); }

    Error fail(SourcePosition position, std::string message) {
        error_position_ = position;
        return {Code::invalid, std::move(message)};
    }

    Error expected(std::string_view what) {
        const Token& token = at("not") && at("in", 1) ? peek(1) : peek();
        if (const UnsupportedPython* entry = find_unsupported(token))
            return fail(token.position, fmt::format("'{}' is not supported in PxL{}", token.text, entry->advice));
        return fail(token.position, fmt::format("expected {}, found {}", what, describe_token(token)));
    }

    Error too_deep(SourcePosition position) {
        return fail(position,
                    fmt::format("the script is nested deeper than the limit of {} levels", SCRIPT_NESTING_MAX));
    }

    Status expect(std::string_view text) {
        if (!accept(text)) return expected(fmt::format("'{}'", text));
        return {};
    }

    Result<std::string> identifier(std::string_view what) {
        if (peek().kind != Token::Kind::name || is_listed(PXL_KEYWORDS, peek()) || find_unsupported(peek()) != nullptr)
            return expected(what);
        return tokens_[next_++].text;
    }

    Status line(std::vector<Statement>& out) {
        if (at("def")) return function(out.emplace_back());
        do {
            TRY(simple_statement(out));
        } while (accept(";") && peek().kind != Token::Kind::newline);
        if (!accept(Token::Kind::newline)) return expected("the end of the line");
        return {};
    }

    Status simple_statement(std::vector<Statement>& out) {
        if (accept("pass")) return {};
        if (at("import") || at("from")) return imports(out);
        Statement& statement = out.emplace_back();
        statement.position = peek().position;
        if (accept("return")) {
            if (function_depth_ == 0) return fail(statement.position, "'return' is outside a function");
            statement.kind = Statement::Kind::result;
            if (peek().kind != Token::Kind::newline) statement.value = TRY(expressions());
            return {};
        }
        statement.value = TRY(expressions());
        if (!accept("=")) return {};
        statement.kind = Statement::Kind::assignment;
        statement.target = std::exchange(statement.value, {});
        const Syntax& target = statement.target;
        const bool is_member = target.kind == Syntax::Kind::attribute || target.kind == Syntax::Kind::subscript;
        if ((is_member ? target.children[0] : target).kind != Syntax::Kind::name)
            return fail(statement.position,
                        "the target of an assignment must be one variable, df.column or df['column']");
        statement.value = TRY(expressions());
        if (at("=")) return fail(peek().position, "chained assignments are not supported in PxL");
        return {};
    }

    Status imports(std::vector<Statement>& out) {
        std::string from;
        if (accept("from")) from = TRY(identifier("a module name"));
        TRY(expect("import"));
        do {
            Statement& statement = out.emplace_back();
            statement.kind = Statement::Kind::import;
            statement.position = peek().position;
            statement.alias = TRY(identifier("a name"));
            statement.name = from.empty() ? statement.alias : from;
            if (!from.empty()) statement.member = statement.alias;
            if (accept("as")) statement.alias = TRY(identifier("a name"));
        } while (accept(","));
        return {};
    }

    Status function(Statement& statement) {
        statement.kind = Statement::Kind::function;
        statement.position = tokens_[next_++].position;
        if (++function_depth_ > SCRIPT_NESTING_MAX) return too_deep(statement.position);
        statement.name = TRY(identifier("a function name"));
        TRY(expect("("));
        while (!accept(")")) {
            TRY(parameter(statement.parameters));
            if (!accept(",") && !at(")")) return expected("',' or ')'");
        }
        if (accept("->")) TRY(expression());
        TRY(expect(":"));
        if (accept(Token::Kind::newline)) {
            if (!accept(Token::Kind::indent)) return expected("the indented body of the function");
            statement.body = TRY(block(Token::Kind::dedent));
        } else {
            TRY(line(statement.body));
        }
        --function_depth_;
        return {};
    }

    Status parameter(std::vector<ParameterSyntax>& out) {
        ParameterSyntax parameter;
        parameter.position = peek().position;
        if (at("*") || at("**")) return fail(parameter.position, "variable arguments are not supported in PxL");
        if (out.size() == FRAME_COLUMNS_MAX)
            return fail(parameter.position,
                        fmt::format("a function has more than the limit of {} parameters", out.size()));
        parameter.name = TRY(identifier("a parameter name"));
        if (std::any_of(out.begin(), out.end(),
                        [&](const ParameterSyntax& other) { return other.name == parameter.name; }))
            return fail(parameter.position, fmt::format("duplicate parameter '{}'", parameter.name));
        if (accept(":")) parameter.annotation = TRY(expression());
        if (accept("=")) parameter.default_value = TRY(expression());
        out.push_back(std::move(parameter));
        return {};
    }

    Status adopt(Syntax& parent, Result<Syntax> child) {
        if (!child) return child.take_error();
        parent.height = std::max(parent.height, child->height + 1);
        if (parent.height > SCRIPT_NESTING_MAX) return too_deep(parent.position);
        parent.children.push_back(child.take_value());
        return {};
    }

    /// Puts `node` below a parent that takes its place.
    Status wrap(Syntax& node, Syntax::Kind kind, SourcePosition position, std::string_view text = {}) {
        Syntax child = std::exchange(node, {.kind = kind, .position = position, .text = std::string(text)});
        return adopt(node, std::move(child));
    }

    /// One expression, or a tuple without parentheses.
    Result<Syntax> expressions() {
        Syntax node = TRY(expression());
        if (!at(",")) return node;
        TRY(wrap(node, Syntax::Kind::list, node.position));
        while (accept(",") && !at(")") && !at("]") && peek().kind != Token::Kind::newline)
            TRY(adopt(node, expression()));
        return node;
    }

    /// An expression of operators that bind more tightly than `above`.
    Result<Syntax> expression(Precedence above = Precedence::any) {
        if (++depth_ > SCRIPT_NESTING_MAX) return too_deep(peek().position);
        Syntax node = TRY(prefixed());
        bool compared = false;
        for (const InfixOperator* infix = at_infix(); infix != nullptr && infix->precedence > above;
             infix = at_infix()) {
            const SourcePosition position = tokens_[next_++].position;
            if (infix->precedence == Precedence::comparison && std::exchange(compared, true))
                return fail(position, "chained comparisons are not supported in PxL; join them with 'and'");
            TRY(wrap(node, Syntax::Kind::operation, position, infix->function));
            TRY(adopt(node, expression(infix->precedence)));
        }
        --depth_;
        return node;
    }

    [[nodiscard]] const InfixOperator* at_infix() const {
        for (const InfixOperator& infix : INFIX_OPERATORS) {
            if (at(infix.token)) return &infix;
        }
        return nullptr;
    }

    Result<Syntax> prefixed() {
        Syntax node{.kind = Syntax::Kind::operation, .position = peek().position};
        if (accept("+")) return expression(Precedence::sign);
        const bool is_not = accept("not");
        node.text = is_not ? "logicalNot" : accept("-") ? "negate" : accept("~") ? "invert" : "";
        if (node.text.empty()) return postfixed();
        TRY(adopt(node, expression(is_not ? Precedence::negation : Precedence::sign)));
        return node;
    }

    Result<Syntax> postfixed() {
        Syntax node = TRY(atom());
        while (true) {
            if (accept(".")) {
                const Token& name = peek();
                if (!accept(Token::Kind::name)) return expected("a name after '.'");
                TRY(wrap(node, Syntax::Kind::attribute, name.position, name.text));
            } else if (accept("[")) {
                TRY(subscript(node));
            } else if (accept("(")) {
                TRY(arguments(node));
            } else {
                return node;
            }
        }
    }

    Status subscript(Syntax& node) {
        TRY(wrap(node, Syntax::Kind::subscript, peek().position));
        if (!at(":")) TRY(adopt(node, expressions()));
        if (at(":")) return fail(peek().position, "slices are not supported in PxL; use df.head or px.substring");
        return expect("]");
    }

    Status arguments(Syntax& node) {
        TRY(wrap(node, Syntax::Kind::call, node.position));
        while (!accept(")")) {
            if (at("*") || at("**")) return fail(peek().position, "variable arguments are not supported in PxL");
            if (peek().kind == Token::Kind::name && at("=", 1)) {
                Syntax keyword{.kind = Syntax::Kind::keyword, .position = peek().position, .text = peek().text};
                next_ += 2;
                TRY(adopt(keyword, expression()));
                TRY(adopt(node, std::move(keyword)));
            } else if (node.children.back().kind == Syntax::Kind::keyword) {
                return fail(peek().position, "a positional argument follows a keyword argument");
            } else {
                TRY(adopt(node, expression()));
            }
            // A line break also separates arguments: Pixie accepts that, and its scripts depend on it.
            if (!accept(",") && !at(")") && !peek().starts_line) return expected("',' or ')'");
        }
        return {};
    }

    Result<Syntax> atom() {
        Syntax node{.position = peek().position};
        if (peek().kind == Token::Kind::number) return number();
        if (accept("[")) return items(Syntax::Kind::list, node.position, "]");
        if (accept("{")) return items(Syntax::Kind::dict, node.position, "}");
        if (accept("(")) {
            node.kind = Syntax::Kind::list;
            if (!at(")")) node = TRY(expressions());
            TRY(expect(")"));
        } else if (peek().kind == Token::Kind::string) {
            node.kind = Syntax::Kind::string;
            while (peek().kind == Token::Kind::string)
                node.text += tokens_[next_++].text;
        } else if (at("True") || at("False")) {
            node.kind = Syntax::Kind::boolean;
            node.integer = tokens_[next_++].text == "True" ? 1 : 0;
        } else if (!accept("None")) {
            node.kind = Syntax::Kind::name;
            node.text = TRY(identifier("an expression"));
        }
        return node;
    }

    Result<Syntax> items(Syntax::Kind kind, SourcePosition position, std::string_view closing) {
        Syntax node{.kind = kind, .position = position};
        while (!accept(closing)) {
            TRY(adopt(node, expression()));
            if (kind == Syntax::Kind::dict) {
                TRY(expect(":"));
                TRY(adopt(node, expression()));
            }
            if (!accept(",") && !at(closing)) return expected(fmt::format("',' or '{}'", closing));
        }
        return node;
    }

    Result<Syntax> number() {
        const Token& token = tokens_[next_++];
        std::string digits = lower(token.text);
        std::erase(digits, '_');
        Syntax node{.kind = Syntax::Kind::integer, .position = token.position};
        const int base = digits.starts_with("0x")   ? 16
                         : digits.starts_with("0o") ? 8
                         : digits.starts_with("0b") ? 2
                                                    : 10;
        const char* end = digits.data() + digits.size();
        const auto parsed = std::from_chars(digits.data() + (base == 10 ? 0 : 2), end, node.integer, base);
        if (parsed.ptr == end && parsed.ec == std::errc()) return node;
        if (parsed.ptr == end && parsed.ec == std::errc::result_out_of_range)
            return fail(token.position, fmt::format("{} does not fit in a 64-bit integer", describe_token(token)));
        const std::optional<double> real = base == 10 ? parse_double(digits) : std::nullopt;
        if (!real) return fail(token.position, fmt::format("{} is not a valid number", describe_token(token)));
        node.kind = Syntax::Kind::real;
        node.real = *real;
        return node;
    }

    const std::vector<Token> tokens_;
    SourcePosition& error_position_;
    size_t next_ = 0;
    size_t depth_ = 0;
    size_t function_depth_ = 0;
};

}  // namespace

Result<ScriptSyntax> parse_script(std::string_view script, SourcePosition& error_position) {
    std::vector<Token> tokens = TRY(tokenize(script, error_position));
    ScriptSyntax syntax;
    for (const Token& token : tokens) {
        if (token.kind != Token::Kind::setting) continue;
        const std::string_view text = token.text;
        const size_t equals = text.find('=');
        const std::string_view value = equals == std::string_view::npos ? "" : text.substr(equals + 1);
        syntax.settings.push_back(
            {std::string(trim_blanks(text.substr(0, equals))), std::string(trim_blanks(value)), token.position});
    }
    std::erase_if(tokens, [](const Token& token) { return token.kind == Token::Kind::setting; });
    syntax.statements = TRY(ScriptParser(std::move(tokens), error_position).block(Token::Kind::end));
    return syntax;
}

}  // namespace belfry::pxl
