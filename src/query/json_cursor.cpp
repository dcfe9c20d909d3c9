#include "query/json_cursor.h"

#include "base/bytes.h"
#include "base/utf8.h"

namespace belfry::query {
namespace {

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

/// Where the first of them stands among eight characters; 8: nowhere.
size_t find_quote_or_escape(uint64_t characters) {
    constexpr uint64_t ONES = 0x0101010101010101;
    // bits above the first found one may be wrong
    const auto find = [](uint64_t c) { return (c - ONES) & ~c & (ONES << 7); };
    return static_cast<size_t>(std::countr_zero(find(characters ^ ONES * '"') | find(characters ^ ONES * '\\'))) / 8;
}

bool ends_word(char c) {
    return c == ',' || c == ']' || c == '}' || c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool is_of_number(char c) {
    return is_digit(c) || c == '+' || c == '-' || c == '.' || c == 'e' || c == 'E';
}

std::optional<uint32_t> code_unit(std::string_view text) {
    uint32_t value = 0;
    if (text.size() < 4) return std::nullopt;
    const auto [end, error] = std::from_chars(text.data(), text.data() + 4, value, 16);
    if (error != std::errc() || end != text.data() + 4) return std::nullopt;
    return value;
}

}  // namespace

void JsonCursor::skip_blank() {
    while (at_ < text_.size() && (text_[at_] == ' ' || text_[at_] == '\t' || text_[at_] == '\n' || text_[at_] == '\r'))
        ++at_;
}

std::optional<JsonCursor::Kind> JsonCursor::next_kind() {
    skip_blank();
    if (failed_ || at_ == text_.size()) return std::nullopt;
    switch (const char c = text_[at_]) {
        case '{': return Kind::object;
        case '[': return Kind::array;
        case '"': return Kind::text;
        case 't':
        case 'f': return Kind::boolean;
        case 'n': return Kind::null;
        default:
            if (is_digit(c) || c == '-') return Kind::number;
            return std::nullopt;
    }
}

std::optional<std::string_view> JsonCursor::quoted() {
    const size_t begin = at_ + 1;
    for (size_t end = begin; end < text_.size(); ++end) {
        while (end + sizeof(uint64_t) <= text_.size()) {
            const size_t found = find_quote_or_escape(get_le<uint64_t>(text_.data() + end));
            end += found;
            if (found < sizeof(uint64_t)) break;
        }
        if (end == text_.size()) break;
        if (text_[end] == '\\') {
            ++end;
        } else if (text_[end] == '"') {
            at_ = end + 1;
            return text_.substr(begin, end - begin);
        }
    }
    fail();
    return std::nullopt;
}

bool JsonCursor::skip_nested() {
    size_t depth = 0;
    for (; at_ < text_.size(); ++at_) {
        const char c = text_[at_];
        if (c == '"') {
            if (!quoted()) return false;
            --at_;  // the loop goes behind the quote
        } else if (c == '{' || c == '[') {
            ++depth;
        } else if ((c == '}' || c == ']') && --depth == 0) {
            ++at_;
            return true;
        }
    }
    fail();
    return false;
}

std::optional<std::string_view> JsonCursor::value() {
    const auto kind = next_kind();
    if (!kind) {
        fail();
        return std::nullopt;
    }
    const size_t begin = at_;
    if (*kind == Kind::text) return quoted();
    if (*kind == Kind::object || *kind == Kind::array) {
        if (!skip_nested()) return std::nullopt;
        return text_.substr(begin, at_ - begin);
    }
    size_t end = at_;
    while (end < text_.size() && !ends_word(text_[end]))
        ++end;
    const std::string_view word = text_.substr(begin, end - begin);
    const bool known = *kind == Kind::number || word == "true" || word == "false" || word == "null";
    if (!known || (*kind == Kind::number && !std::all_of(word.begin(), word.end(), is_of_number))) {
        fail();
        return std::nullopt;
    }
    at_ = end;
    return word;
}

bool JsonCursor::next_member(bool first) {
    skip_blank();
    if (failed_ || at_ == text_.size()) {
        fail();
        return false;
    }
    const char c = text_[at_];
    if (c == '}' || c == ']') {
        ++at_;
        return false;
    }
    if (first) return true;
    if (c != ',') {
        fail();
        return false;
    }
    ++at_;
    return true;
}

std::optional<std::string_view> JsonCursor::key() {
    skip_blank();
    if (failed_ || at_ == text_.size() || text_[at_] != '"') {
        fail();
        return std::nullopt;
    }
    const auto out = quoted();
    skip_blank();
    if (!out || at_ == text_.size() || text_[at_] != ':') {
        fail();
        return std::nullopt;
    }
    ++at_;
    return out;
}

std::string unescape_json(std::string_view text) {
    if (text.find('\\') == std::string_view::npos) return std::string(text);
    static constexpr std::string_view NAMES = "bfnrt\\\"/'";
    static constexpr std::string_view MEANINGS = "\b\f\n\r\t\\\"/'";
    std::string out;
    for (size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '\\' || i + 1 == text.size()) {
            out += text[i];
            continue;
        }
        const char name = text[++i];
        if (const size_t simple = NAMES.find(name); simple != std::string_view::npos) {
            out += MEANINGS[simple];
            continue;
        }
        const auto high = name == 'u' ? code_unit(text.substr(i + 1)) : std::nullopt;
        if (!high) {
            (out += '\\') += name;
            continue;
        }
        i += 4;
        uint32_t code = *high;
        if (code >= 0xD800 && code < 0xE000) {  // half of a pair
            const auto low = text.substr(i + 1).starts_with("\\u") ? code_unit(text.substr(i + 3)) : std::nullopt;
            const bool pair = code < 0xDC00 && low && *low >= 0xDC00 && *low < 0xE000;
            code = pair ? 0x10000 + ((code - 0xD800) << 10) + (*low - 0xDC00) : 0xFFFD;
            if (pair) i += 6;
        }
        append_utf8(out, code);
    }
    return out;
}

}  // namespace belfry::query
