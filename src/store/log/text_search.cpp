#include "base/ascii.h"
#include "store/log/text_reader.h"
#include "store/log/words.h"

#include <cstring>

// Substring search over the parts of each line. Fixed texts and words are searched once per block. Any other value is
// decoded only if a match may begin in it or continues into it.

namespace belfry::store {
namespace {

constexpr std::string_view OF_HEX = "0123456789abcdefABCDEF-";
constexpr size_t ALTERNATIVES_MAX = 6;  // each takes a pass; beyond this, putting the texts together is faster

std::string_view alphabet_of(TextValue::Kind kind) {
    switch (kind) {
        case TextValue::number: return "0123456789";
        case TextValue::address: return "0123456789.";
        case TextValue::hex: return OF_HEX;
        default: return "0123456789:.,/-";
    }
}

/// The Kelvin sign and the long s, which match k and s when case is ignored.
bool has_folding_letter(std::string_view text) {
    return text.find("\u212a") != text.npos || text.find("\u017f") != text.npos;
}

/// Knuth-Morris-Pratt. A state is the number of bytes that are matched so far.
class PartMatcher {
  public:
    /// `wanted` is not empty.
    PartMatcher(std::string_view wanted, bool ignores_case)
        : wanted_(ignores_case ? lower(wanted) : std::string(wanted)),
          ignores_case_(ignores_case),
          fallback_(wanted.size() + 1) {
        for (size_t i = 1; i < wanted.size(); ++i)
            fallback_[i + 1] = step(fallback_[i], wanted[i]);
    }

    [[nodiscard]] bool is_match(uint32_t state) const { return state == wanted_.size(); }
    [[nodiscard]] uint32_t feed(uint32_t state, std::string_view text) const {
        for (size_t i = 0; i < text.size() && !is_match(state); ++i)
            state = step(state, text[i]);
        return state;
    }
    /// `feed` from state 0.
    [[nodiscard]] uint32_t state_after(std::string_view text) const {
        if (ignores_case_) return feed(0, text);
        if (::memmem(text.data(), text.size(), wanted_.data(), wanted_.size()) != nullptr)
            return static_cast<uint32_t>(wanted_.size());
        return feed(0, text.substr(text.size() - std::min(text.size(), wanted_.size())));
    }
    /// `feed` for a text whose `state_after` is `after`.
    [[nodiscard]] uint32_t feed(uint32_t state, std::string_view text, uint32_t after) const {
        for (size_t i = 0; state > i; ++i) {  // until the partial match lies within the text
            if (i == text.size() || is_match(state)) return state;
            state = step(state, text[i]);
        }
        return is_match(state) ? state : after;
    }
    /// Whether a match can begin in a value that consists of `alphabet` and is followed by `text`.
    [[nodiscard]] bool may_begin_before(std::string_view alphabet, std::string_view text) const {
        for (size_t i = 0; i < wanted_.size() && alphabet.find(wanted_[i]) != std::string_view::npos; ++i) {
            const std::string_view rest = std::string_view(wanted_).substr(i + 1, text.size());
            if (std::equal(rest.begin(), rest.end(), text.begin(), [this](char a, char b) { return a == folded(b); }))
                return true;
        }
        return false;
    }

  private:
    [[nodiscard]] char folded(char c) const {
        return ignores_case_ && c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    }
    [[nodiscard]] uint32_t step(uint32_t state, char c) const {
        c = folded(c);
        while (state > 0 && wanted_[state] != c)
            state = fallback_[state];
        return wanted_[state] == c ? state + 1 : 0;
    }

    const std::string wanted_;
    const bool ignores_case_;
    std::vector<uint32_t> fallback_;  // by state
};

}  // namespace

Status TextReader::search_in_any_case(std::span<const std::string> alternatives,
                                      std::span<const int64_t> times_ns,
                                      std::span<uint8_t> found) {
    const auto is_searchable = [](std::string_view text) {
        return is_ascii(text) && text.find_first_not_of(OF_HEX) != text.npos;
    };
    if (alternatives.size() > ALTERNATIVES_MAX || !std::ranges::all_of(alternatives, is_searchable) ||
        std::ranges::any_of(words_, has_folding_letter) || std::ranges::any_of(fixed_, [](const Fixed& one) {
            return has_folding_letter({one.text, one.size});
        }))
        return {};
    std::vector<uint8_t> any(found.size());
    for (const std::string& text : alternatives) {
        std::vector<uint8_t> with(found.begin(), found.end());
        (void)TRY(search(text, times_ns, with, true));
        std::ranges::transform(any, with, any.begin(), std::bit_or<uint8_t>());
    }
    std::ranges::copy(any, found.begin());
    return {};
}

Result<bool> TextReader::search(std::string_view wanted,
                                std::span<const int64_t> times_ns,
                                std::span<uint8_t> found,
                                bool ignores_case) {
    if (wanted.find_first_not_of(OF_HEX) == wanted.npos) return false;  // every value would have to be decoded
    const PartMatcher matcher(wanted, ignores_case);
    struct Known {
        uint32_t after = 0;
        bool needs_value = false;  // the one before it, even in state 0
    };
    std::vector<Known> of_fixed(fixed_.size());
    for (Column& column : columns_) {
        column.next = 0;
        for (const Fixed& fixed : column.fixed) {
            const std::string_view text(fixed.text, fixed.size);
            of_fixed[static_cast<size_t>(&fixed - fixed_.data())] = {
                matcher.state_after(text),
                column.kind == TextValue::word || matcher.may_begin_before(alphabet_of(column.kind), text)};
        }
    }
    std::vector<uint32_t> after_word(words_.size());
    for (size_t i = 0; i < words_.size(); ++i)
        after_word[i] = matcher.state_after(words_[i]);

    const auto feed_value = [&](uint32_t state, const Column& column, size_t i, int64_t time_ns) {
        if (column.kind == TextValue::word) {
            const auto word = static_cast<size_t>(column.values[i]);
            return matcher.feed(state, words_[word], after_word[word]);
        }
        std::array<char, VALUE_BYTES_MAX> value;
        const char* const end = put_value(column, i, time_ns, value.data(), value.data() + value.size());
        return matcher.feed(state, {value.data(), end});
    };
    const Column* const beginnings = columns_.data();
    Status decoded;
    for (size_t line = 0; line < found.size(); ++line) {
        uint32_t state = 0;
        const auto feed = [&](Column& column, size_t row, const Fixed& fixed) {
            const Known known = of_fixed[static_cast<size_t>(&fixed - fixed_.data())];
            if (&column != beginnings && (state != 0 || known.needs_value) && !matcher.is_match(state)) {
                if (!is_decoded(column)) {
                    decoded = ask_for(column);
                    if (!decoded) return false;
                }
                state = feed_value(state, column, row, times_ns[line]);
            }
            state = matcher.feed(state, {fixed.text, fixed.size}, known.after);
            return true;
        };
        if (!walk_text(0, feed)) {
            TRY(std::move(decoded));
            return make_error(Code::damaged, "text columns: invalid values");
        }
        if (!matcher.is_match(state)) found[line] = 0;
    }
    return true;
}

}  // namespace belfry::store
