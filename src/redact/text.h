#pragma once

#include "base/ascii.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::redact {

inline constexpr std::string_view TOKEN_MARKER = "[token]";

constexpr bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
constexpr bool is_capital(char c) {
    return c >= 'A' && c <= 'Z';
}
constexpr bool is_letter(char c) {
    return is_capital(static_cast<char>(c & ~0x20));
}
constexpr bool is_alphanumeric(char c) {
    return is_letter(c) || is_digit(c);
}
constexpr bool is_name_byte(char c) {
    return is_alphanumeric(c) || c == '_' || c == '-' || c == '.';
}
constexpr bool is_any_of(char c, std::string_view bytes) {
    return std::find(bytes.begin(), bytes.end(), c) != bytes.end();
}

/// Ignores case.
inline bool ends_with_any(std::string_view text, std::initializer_list<std::string_view> endings) {
    return std::ranges::any_of(endings, [text](std::string_view ending) {
        return text.size() >= ending.size() && equals_ignoring_case(text.substr(text.size() - ending.size()), ending);
    });
}

/// Collects replacements for parts of a text, in any order. Of two that overlap, the first covers both.
class Replacements {
  public:
    explicit Replacements(std::string_view text) : text_(text) {}

    void add(size_t begin, size_t end, std::string_view replacement = TOKEN_MARKER) {
        if (begin < end && text_.substr(begin, end - begin) != replacement)
            parts_.push_back({begin, end, std::string(replacement)});
    }

    /// Nothing if the text is unchanged.
    [[nodiscard]] std::optional<std::string> apply() {
        if (parts_.empty()) return std::nullopt;
        std::ranges::sort(parts_, {}, &Part::begin);
        std::string out;
        size_t copied = 0;
        for (const Part& part : parts_) {
            if (part.begin >= copied) out.append(text_.substr(copied, part.begin - copied)).append(part.replacement);
            copied = std::max(copied, part.end);
        }
        return out.append(text_.substr(copied));
    }

  private:
    struct Part {
        size_t begin;
        size_t end;
        std::string replacement;
    };
    std::string_view text_;
    std::vector<Part> parts_;
};

/// A text that passes through several rules, and is copied only if one changes it.
struct Redacted {
    std::string_view original;
    std::optional<std::string> changed = {};

    [[nodiscard]] std::string_view text() const { return changed ? std::string_view(*changed) : original; }
    bool update(std::optional<std::string> result) {
        if (!result) return false;
        changed = std::move(result);
        return true;
    }
};

}  // namespace belfry::redact
