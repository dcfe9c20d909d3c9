#include "query/logql/lexer.h"

#include "base/number.h"
#include "base/utf8.h"
#include "model/field_name.h"
#include "query/literal.h"
#include "query/logql/units.h"

namespace belfry::logql {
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

struct Sign {
    std::string_view text;
    TokenKind kind;
};
// Those that begin with another one stand before it.
constexpr Sign SIGNS[] = {
    {"==", TokenKind::same},       {"=~", TokenKind::matches},       {"=", TokenKind::equal},
    {"!=", TokenKind::not_equal},  {"!~", TokenKind::not_matches},   {"!>", TokenKind::line_not_like},
    {"|=", TokenKind::line_has},   {"|~", TokenKind::line_matches},  {"|>", TokenKind::line_like},
    {"|", TokenKind::pipe},        {">=", TokenKind::greater_equal}, {">", TokenKind::greater},
    {"<=", TokenKind::less_equal}, {"<", TokenKind::less},           {"(", TokenKind::left_paren},
    {")", TokenKind::right_paren}, {"{", TokenKind::left_brace},     {"}", TokenKind::right_brace},
    {",", TokenKind::comma},       {"+", TokenKind::plus},           {"-", TokenKind::minus},
    {"*", TokenKind::times},       {"/", TokenKind::divide},         {"%", TokenKind::modulo},
    {"^", TokenKind::power},
};
constexpr std::string_view FLAGS[] = {"--strict", "--keep-empty"};

}  // namespace

Token Lexer::make(TokenKind kind, size_t length) {
    at_ += length;
    Token out;
    out.kind = kind;
    out.at = {static_cast<uint32_t>(start_), static_cast<uint32_t>(at_)};
    out.text = text_.substr(start_, at_ - start_);
    return out;
}

Token Lexer::fail(std::string sentence) {
    error_ = std::move(sentence);
    Token out = make(TokenKind::error, 0);
    out.text = error_;
    return out;
}

void Lexer::skip_blank() {
    while (at_ < text_.size()) {
        if (is_space(text_[at_]))
            ++at_;
        else if (text_[at_] == '#')
            at_ = std::min(text_.find('\n', at_), text_.size());
        else
            return;
    }
}

Token Lexer::next() {
    if (!error_.empty()) return fail(error_);
    skip_blank();
    start_ = at_;
    if (at_ == text_.size()) return make(TokenKind::end, 0);
    const char c = text_[at_];
    if (is_digit(c) || (c == '.' && at_ + 1 < text_.size() && is_digit(text_[at_ + 1]))) return number();
    if (size_t length = model::field_name_character(rest()); length > 0) {
        while (const size_t more = model::field_name_character(rest().substr(length)))
            length += more;
        return make(TokenKind::word, length);
    }
    if (c == '"' || c == '`') return quoted();
    if (c == '[') return range();
    for (const std::string_view flag : FLAGS)
        if (rest().starts_with(flag)) return make(TokenKind::flag, flag.size());
    for (const Sign& sign : SIGNS)
        if (rest().starts_with(sign.text)) return make(sign.kind, sign.text.size());
    const size_t length = std::max<size_t>(utf8_length(rest()), 1);
    return fail(fmt::format("syntax error: unexpected character {:?}", rest().substr(0, length)));
}

Token Lexer::quoted() {
    const char mark = text_[at_];
    size_t end = at_ + 1;
    while (end < text_.size() && text_[end] != mark)
        end += mark == '"' && text_[end] == '\\' ? 2 : 1;
    if (end >= text_.size()) return fail("syntax error: unterminated string");
    auto value = query::unquote(text_.substr(at_, end + 1 - at_));
    if (!value) return fail("syntax error: " + value.error().message);
    if (!is_utf8(*value)) return fail("syntax error: string is not valid UTF-8");
    Token out = make(TokenKind::text, end + 1 - at_);
    out.text = std::move(*value);
    return out;
}

// `5m`, `20MB` and `1e-3` begin alike.
Token Lexer::number() {
    size_t length = 0;
    while (length < rest().size() &&
           (is_word(rest()[length]) || rest()[length] == '.' || is_beyond_ascii(rest()[length])))
        ++length;
    const std::string_view whole = rest().substr(0, length);
    if (const auto ns = query::parse_duration_ns(whole)) {
        Token out = make(TokenKind::duration, length);
        out.integer = *ns;
        return out;
    }
    const bool has_unit = whole.find_first_of("BiKMGTPk") != std::string_view::npos && !whole.starts_with("0x");
    if (const auto bytes = has_unit ? parse_logged_bytes(whole) : std::nullopt; bytes && *bytes <= INT64_MAX) {
        Token out = make(TokenKind::bytes, length);
        out.integer = static_cast<int64_t>(*bytes);
        return out;
    }
    const bool signed_exponent = (whole.back() == 'e' || whole.back() == 'E' || whole.back() == 'p') &&
                                 length + 1 < rest().size() && (rest()[length] == '-' || rest()[length] == '+');
    if (signed_exponent)
        for (++length; length < rest().size() && is_digit(rest()[length]);)
            ++length;
    return make(TokenKind::number, length);
}

Token Lexer::range() {
    const size_t end = rest().find(']');
    if (end == std::string_view::npos) return fail("missing closing ']' in duration");
    std::string_view inner = rest().substr(1, end - 1);
    while (!inner.empty() && is_space(inner.front()))
        inner.remove_prefix(1);
    while (!inner.empty() && is_space(inner.back()))
        inner.remove_suffix(1);
    constexpr int64_t MS_NS = 1'000'000;
    const auto ns = query::parse_duration_ns(inner);
    if (!ns) return fail(fmt::format("not a valid duration string: {:?}", inner));
    if (*ns < MS_NS) return fail("a range must be at least 1ms");
    Token out = make(TokenKind::range, end + 1);
    out.integer = *ns / MS_NS;
    return out;
}

}  // namespace belfry::logql
