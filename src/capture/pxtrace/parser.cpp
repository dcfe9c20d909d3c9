#include "capture/pxtrace/parser.h"

#include "capture/pxtrace/kernel_types.h"
#include "capture/pxtrace/lexer.h"
#include "capture/pxtrace/trace_limits.h"

#include <algorithm>

namespace belfry::pxtrace {
namespace {

struct Provider {
    std::string_view name;
    std::string_view alias;
    ProbeKind kind;
    std::string_view form;
};

constexpr Provider PROVIDERS[] = {
    {"tracepoint", "t", ProbeKind::tracepoint, "CATEGORY:EVENT"},
    {"rawtracepoint", "rt", ProbeKind::raw_tracepoint, "EVENT"},
    {"kprobe", "k", ProbeKind::kprobe, "FUNCTION"},
    {"kretprobe", "kr", ProbeKind::kretprobe, "FUNCTION"},
    {"uprobe", "u", ProbeKind::uprobe, "FILE:FUNCTION"},
    {"uretprobe", "ur", ProbeKind::uretprobe, "FILE:FUNCTION"},
};

constexpr std::pair<std::string_view, int> PRECEDENCES[] = {
    {"||", 1}, {"&&", 2}, {"|", 3},  {"^", 4},  {"&", 5}, {"==", 6}, {"!=", 6}, {"<", 7},  {"<=", 7},
    {">", 7},  {">=", 7}, {"<<", 8}, {">>", 8}, {"+", 9}, {"-", 9},  {"*", 10}, {"/", 10}, {"%", 10},
};

constexpr std::string_view UNSUPPORTED_KEYWORDS[] = {"while", "for", "do", "unroll", "break", "continue", "let"};

Result<AttachPoint> parse_attach_point(const Token& token) {
    const std::string_view text = token.text;
    const auto fail = [&](const std::string& message) { return error_at(token.position, message); };
    if (text == "BEGIN" || text == "END")
        return AttachPoint{text == "END" ? ProbeKind::end : ProbeKind::begin, token.position};
    if (text == "struct" || text == "union" || text == "enum" || text == "typedef")
        return fail("type definitions are not supported; the kernel's types come from BTF");
    const std::string_view name = text.substr(0, text.find(':'));
    const auto* provider = std::find_if(std::begin(PROVIDERS), std::end(PROVIDERS),
                                        [&](const Provider& p) { return p.name == name || p.alias == name; });
    if (provider == std::end(PROVIDERS)) return fail(fmt::format("the probe type '{}' is not supported", name));

    AttachPoint point{provider->kind, token.position, std::string(provider->name)};
    point.name = text.substr(std::min(text.size(), name.size() + 1));
    const bool has_target = provider->form.find(':') != std::string_view::npos;
    if (const size_t colon = point.name.find(':'); has_target && colon != std::string::npos) {
        point.target = point.name.substr(0, colon);
        point.name.erase(0, colon + 1);
    }
    const bool is_tracepoint = point.kind == ProbeKind::tracepoint;
    if (point.name.empty() || has_target == point.target.empty() || text.find('\0') != std::string_view::npos ||
        (is_tracepoint && text.find_first_of("/.") != std::string_view::npos))
        return fail(fmt::format("expected {}:{}", provider->name, provider->form));
    if (point.target.find('*') != std::string::npos || (!is_tracepoint && point.name.find('*') != std::string::npos))
        return fail("wildcards are supported only in the event of a tracepoint");
    if (point.name.ends_with('/')) return fail("a predicate needs a space before it");
    if (point.name.find('+') != std::string::npos) return fail("offsets into a function are not supported");
    return point;
}

class Parser {
  public:
    explicit Parser(std::vector<Token> tokens) : tokens_(std::move(tokens)) {}

    Result<std::vector<Probe>> program() {
        std::vector<Probe> probes;
        do {
            Probe& probe = probes.emplace_back();
            do {
                if (peek().kind != Token::Kind::attach_point) return expected("a probe");
                probe.points.push_back(TRY(parse_attach_point(take())));
            } while (accept(","));
            if (accept("/")) {
                probe.predicate = TRY(expression());
                TRY(expect("/"));
            }
            probe.body = TRY(block());
        } while (peek().kind != Token::Kind::end);
        return probes;
    }

  private:
    using Kind = Node::Kind;

    [[nodiscard]] const Token& peek(size_t ahead = 0) const {
        return tokens_[std::min(next_ + ahead, tokens_.size() - 1)];
    }
    const Token& take() { return tokens_[std::min(next_++, tokens_.size() - 1)]; }
    [[nodiscard]] bool at(std::string_view text, size_t ahead = 0) const {
        return peek(ahead).kind != Token::Kind::string && peek(ahead).text == text;
    }
    bool accept(std::string_view text) { return at(text) && (++next_, true); }
    [[nodiscard]] Error expected(std::string_view what) const {
        const std::string found = peek().kind == Token::Kind::end ? "the end" : fmt::format("'{}'", peek().text);
        return error_at(peek().position, fmt::format("expected {}, found {}", what, found));
    }
    Status expect(std::string_view text) { return accept(text) ? Status() : expected(fmt::format("'{}'", text)); }

    static Error too_deep(Position position) {
        return error_at(position, fmt::format("the nesting exceeds the limit of {} levels", NESTING_MAX));
    }

    static Result<Node> make(Kind kind, const Token& token, std::vector<Node> children = {}) {
        Node node{kind, token.position, token.text, token.number, std::move(children)};
        for (const Node& child : node.children)
            node.height = std::max(node.height, child.height + 1);
        if (node.height > NESTING_MAX) return too_deep(token.position);
        return node;
    }

    /// Every recursion of the grammar passes through here.
    Result<Node> nested(Result<Node> (Parser::*rule)()) {
        if (++depth_ > NESTING_MAX) return too_deep(peek().position);
        Result<Node> node = (this->*rule)();
        --depth_;
        return node;
    }

    Result<Node> block() {
        const Token& start = peek();
        TRY(expect("{"));
        std::vector<Node> statements;
        while (!accept("}")) {
            if (accept(";")) continue;
            statements.push_back(TRY(nested(&Parser::statement)));
            if (statements.back().kind != Kind::branch && !at("}")) TRY(expect(";"));
        }
        return make(Kind::block, start, std::move(statements));
    }

    Result<Node> branch() {
        const Token& start = take();
        std::vector<Node> parts;
        TRY(expect("("));
        parts.push_back(TRY(expression()));
        TRY(expect(")"));
        parts.push_back(TRY(block()));
        if (accept("else")) parts.push_back(TRY(at("if") ? nested(&Parser::branch) : block()));
        return make(Kind::branch, start, std::move(parts));
    }

    Result<Node> statement() {
        if (at("if")) return branch();
        if (at("return")) return make(Kind::exit, take());
        if (std::ranges::any_of(UNSUPPORTED_KEYWORDS, [&](std::string_view word) { return at(word); }))
            return error_at(peek().position, fmt::format("'{}' is not supported", peek().text));
        Node target = TRY(expression());
        if (target.kind == Kind::call) return target;
        const bool is_step = at("++") || at("--");
        if (!is_step && (peek().kind != Token::Kind::symbol || !peek().text.ends_with('=')))
            return expected("an assignment");
        if (target.kind != Kind::variable && target.kind != Kind::map)
            return error_at(target.position, "only a variable or a map can be assigned");
        Token operation = take();
        Node value = is_step ? Node{Kind::integer, operation.position, "1", 1} : TRY(expression());
        operation.text.pop_back();
        if (!operation.text.empty()) value = TRY(make(Kind::binary, operation, {target, value}));
        return make(Kind::assignment, operation, {target, value});
    }

    Result<Node> expression() {
        Node condition = TRY(binary(1));
        if (!at("?")) return condition;
        const Token& mark = take();
        const Node yes = TRY(nested(&Parser::expression));
        TRY(expect(":"));
        const Node no = TRY(nested(&Parser::expression));
        return make(Kind::conditional, mark, {condition, yes, no});
    }

    /// 0 unless the next token is a binary operator. The slash that ends a predicate is not one.
    [[nodiscard]] int precedence() const {
        for (const auto& [symbol, level] : PRECEDENCES)
            if (at(symbol)) return at("/") && at("{", 1) ? 0 : level;
        return 0;
    }

    Result<Node> binary(int lowest) {
        Node left = TRY(nested(&Parser::unary));
        for (int level = precedence(); level >= lowest; level = precedence()) {
            const Token& operation = take();
            const Node right = TRY(binary(level + 1));
            left = TRY(make(Kind::binary, operation, {left, right}));
        }
        return left;
    }

    Result<Node> unary() {
        const bool is_cast = at("(") && peek(1).kind == Token::Kind::word && begins_type_name(peek(1).text);
        if (!is_cast && !at("-") && !at("!") && !at("~") && !at("*")) return postfix();
        Token operation = take();
        if (is_cast) {
            operation.text = take().text;
            while (peek().kind == Token::Kind::word)
                operation.text += " " + take().text;
            while (operation.number < NESTING_MAX && accept("*"))
                ++operation.number;
            TRY(expect(")"));
        }
        const Node operand = TRY(nested(&Parser::unary));
        return make(is_cast ? Kind::cast : Kind::unary, operation, {operand});
    }

    Result<Node> postfix() {
        Node node = TRY(primary());
        while (true) {
            if (accept("->") || accept(".")) {
                if (peek().kind != Token::Kind::word) return expected("the name of a member");
                node = TRY(make(Kind::member, take(), {node}));
            } else if (at("[")) {
                const Token& bracket = take();
                const Node index = TRY(expression());
                TRY(expect("]"));
                node = TRY(make(Kind::index, bracket, {node, index}));
            } else {
                return node;
            }
        }
    }

    Result<Node> with_list(Kind kind, const Token& token, std::string_view closing) {
        std::vector<Node> items;
        while (!accept(closing)) {
            if (!items.empty() && !accept(",")) return expected(fmt::format("',' or '{}'", closing));
            items.push_back(TRY(expression()));
        }
        return make(kind, token, std::move(items));
    }

    Result<Node> primary() {
        if (accept("(")) {
            Node inner = TRY(expression());
            if (at(",")) return error_at(peek().position, "tuples are not supported");
            TRY(expect(")"));
            return inner;
        }
        if (peek().kind == Token::Kind::symbol || peek().kind == Token::Kind::end) return expected("an expression");
        const Token& token = take();
        switch (token.kind) {
            case Token::Kind::integer: return make(Kind::integer, token);
            case Token::Kind::string: return make(Kind::string, token);
            case Token::Kind::variable: return make(Kind::variable, token);
            case Token::Kind::map: return accept("[") ? with_list(Kind::map, token, "]") : make(Kind::map, token);
            default: return accept("(") ? with_list(Kind::call, token, ")") : make(Kind::name, token);
        }
    }

    const std::vector<Token> tokens_;
    size_t next_ = 0;
    size_t depth_ = 0;
};

}  // namespace

Result<std::vector<Probe>> parse_program(std::string_view program) {
    if (program.size() > PROGRAM_BYTES_MAX)
        return error_at({}, fmt::format("the program exceeds the limit of {} bytes", PROGRAM_BYTES_MAX));
    return Parser(TRY(tokenize(program))).program();
}

}  // namespace belfry::pxtrace
