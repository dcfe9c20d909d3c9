#include "query/traceql/lexer.h"

#include "base/number.h"
#include "query/literal.h"

namespace belfry::traceql {
namespace {

bool is_space(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}
bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_word(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || is_digit(c) || c == '_';
}
bool is_beyond_ascii(char c) {
    return static_cast<unsigned char>(c) >= 0x80;
}
/// A key goes on until one of these: `.a-b` is one key, and a difference needs spaces.
bool ends_key(char c) {
    return is_space(c) || std::string_view("{}()=~!<>&|^,").find(c) != std::string_view::npos;
}

struct ScopeName {
    std::string_view text;
    AttributeScope scope;
};
constexpr ScopeName SCOPES[] = {{"span.", AttributeScope::span},
                                {"resource.", AttributeScope::resource},
                                {"event.", AttributeScope::event},
                                {"link.", AttributeScope::link},
                                {"instrumentation.", AttributeScope::scope}};
constexpr std::string_view PARENT = "parent.";

}  // namespace

Token Lexer::make(TokenKind kind, size_t length) {
    at_ += length;
    Token out;
    out.kind = kind;
    out.at = {static_cast<uint32_t>(start_), static_cast<uint32_t>(at_)};
    return out;
}

Token Lexer::fail(std::string sentence) {
    failed_ = true;
    error_ = std::move(sentence);
    Token out = make(TokenKind::error, 0);
    out.text = error_;
    return out;
}

bool Lexer::skip_space() {
    while (at_ < text_.size()) {
        if (is_space(text_[at_])) {
            ++at_;
        } else if (rest().starts_with("//")) {
            at_ = std::min(text_.find('\n', at_), text_.size());
        } else if (rest().starts_with("/*")) {
            const size_t end = text_.find("*/", at_ + 2);
            if (end == std::string_view::npos) return false;
            at_ = end + 2;
        } else {
            break;
        }
    }
    return true;
}

Token Lexer::next() {
    if (failed_) return fail(error_);
    const bool skipped = skip_space();
    start_ = at_;
    if (!skipped) return fail("unterminated comment");
    if (at_ == text_.size()) return make(TokenKind::end, 0);
    const char c = text_[at_];
    const char after = at_ + 1 < text_.size() ? text_[at_ + 1] : '\0';
    if (is_digit(c) || (c == '.' && is_digit(after))) return number();
    if (c == '.') return ++at_, attribute(AttributeScope::any, false);
    if (c == '"' || c == '`') return quoted();
    if (is_word(c)) return word_or_attribute();
    switch (c) {
        case '{': return make(TokenKind::left_brace, 1);
        case '}': return make(TokenKind::right_brace, 1);
        case '(': return make(TokenKind::left_paren, 1);
        case ')': return make(TokenKind::right_paren, 1);
        case ',': return make(TokenKind::comma, 1);
        default: break;
    }
    Op best = Op::none;  // the longest that stands here
    for (Op op = Op::any; op <= Op::union_sibling; op = static_cast<Op>(static_cast<int>(op) + 1))
        if (rest().starts_with(to_string(op)) && to_string(op).size() > to_string(best).size()) best = op;
    if (best != Op::none) {
        Token out = make(TokenKind::op, to_string(best).size());
        out.op = best;
        return out;
    }
    if (c == '|') return make(TokenKind::pipe, 1);
    return fail(fmt::format("unexpected character {}", c < ' ' ? "" : std::string(1, c)));
}

Token Lexer::word_or_attribute() {
    const bool of_parent = rest().starts_with(PARENT);
    const std::string_view after = rest().substr(of_parent ? PARENT.size() : 0);
    for (const ScopeName& name : SCOPES) {
        if (!after.starts_with(name.text)) continue;
        if (of_parent && name.scope != AttributeScope::span && name.scope != AttributeScope::resource) continue;
        at_ += (of_parent ? PARENT.size() : 0) + name.text.size();
        return attribute(name.scope, of_parent);
    }
    if (of_parent) {
        at_ += PARENT.size();
        return attribute(AttributeScope::any, true);
    }
    size_t length = 0;
    while (length < rest().size() && (is_word(rest()[length]) || rest()[length] == ':'))
        ++length;
    Token out = make(TokenKind::word, length);
    out.text = text_.substr(start_, length);
    return out;
}

Token Lexer::attribute(AttributeScope scope, bool of_parent) {
    std::string key;
    while (at_ < text_.size() && !ends_key(text_[at_])) {
        if (text_[at_] != '"') {
            key += text_[at_++];
            continue;
        }
        size_t end = at_ + 1;  // of the quoted part
        while (end < text_.size() && text_[end] != '"')
            end += text_[end] == '\\' ? 2 : 1;
        if (end >= text_.size()) return fail("unterminated quoted attribute name");
        auto part = query::unquote(text_.substr(at_, end + 1 - at_));
        if (!part) return fail(part.error().message);
        key += *part;
        at_ = end + 1;
    }
    if (key.empty()) return fail("an attribute needs a name");
    Token out = make(TokenKind::attribute, 0);
    out.text = std::move(key);
    out.scope = scope;
    out.of_parent = of_parent;
    return out;
}

Token Lexer::quoted() {
    const char mark = text_[at_];
    size_t end = at_ + 1;
    while (end < text_.size() && text_[end] != mark)
        end += mark == '"' && text_[end] == '\\' ? 2 : 1;
    if (end >= text_.size()) return fail("unterminated string");
    auto value = query::unquote(text_.substr(at_, end + 1 - at_));
    if (!value) return fail(value.error().message);
    Token out = make(TokenKind::text, end + 1 - at_);
    out.text = std::move(*value);
    return out;
}

Token Lexer::number() {
    size_t length = 0;
    while (length < rest().size() &&
           (is_word(rest()[length]) || rest()[length] == '.' || is_beyond_ascii(rest()[length])))
        ++length;
    if (const auto ns = query::parse_duration_ns(rest().substr(0, length))) {
        Token out = make(TokenKind::duration, length);
        out.value = Value::of_duration(*ns);
        return out;
    }
    const bool exponent = length > 1 && (rest()[length - 1] == 'e' || rest()[length - 1] == 'E') &&
                          length + 1 < rest().size() && (rest()[length] == '-' || rest()[length] == '+');
    if (exponent)
        for (++length; length < rest().size() && is_digit(rest()[length]);)
            ++length;
    const std::string_view digits = rest().substr(0, length);
    if (const auto integer = parse_int(digits)) {
        Token out = make(TokenKind::integer, length);
        out.value = Value::of_integer(*integer);
        return out;
    }
    const auto real = parse_double(digits);
    if (!real || !std::isfinite(*real)) return fail(fmt::format("{} is neither a number nor a duration", digits));
    Token out = make(TokenKind::real, length);
    out.value = Value::of_real(*real);
    return out;
}

}  // namespace belfry::traceql
