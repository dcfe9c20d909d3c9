#include "store/log/text_reader.h"

#include <cstring>

// Substring search over the parts of each line. Fixed texts and words are searched once per block. Any other value is
// decoded only if a match may begin in it or continues into it.

namespace belfry::store {
namespace {

constexpr std::string_view OF_NUMBERS = "0123456789:.,/-";  // and of times, dates and addresses
constexpr std::string_view OF_HEX = "0123456789abcdefABCDEF-";

/// Knuth-Morris-Pratt. A state is the number of bytes that are matched so far.
class PartMatcher {
  public:
    /// `wanted` is not empty, and outlives this.
    explicit PartMatcher(std::string_view wanted) : wanted_(wanted), fallback_(wanted.size() + 1) {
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
            const std::string_view rest = wanted_.substr(i + 1);
            if (text.starts_with(rest) || rest.starts_with(text)) return true;
        }
        return false;
    }

  private:
    [[nodiscard]] uint32_t step(uint32_t state, char c) const {
        while (state > 0 && wanted_[state] != c)
            state = fallback_[state];
        return wanted_[state] == c ? state + 1 : 0;
    }

    const std::string_view wanted_;
    std::vector<uint32_t> fallback_;  // by state
};

}  // namespace

Result<bool> TextReader::search(std::string_view wanted, std::span<const int64_t> times_ns, std::span<uint8_t> found) {
    const auto consists_of = [&](std::string_view all) { return wanted.find_first_not_of(all) == wanted.npos; };
    if (consists_of(OF_NUMBERS) || consists_of(OF_HEX)) return false;  // every value would have to be decoded
    const PartMatcher matcher(wanted);
    struct Known {
        uint32_t after = 0;
        bool needs_value = false;  // the one before it, even in state 0
    };
    std::vector<Known> of_fixed(fixed_.size());
    for (Column& column : columns_) {
        column.next = 0;
        for (const Fixed& fixed : column.fixed) {
            const std::string_view text(fixed.text, fixed.size);
            const std::string_view alphabet = column.kind == TextValue::hex ? OF_HEX : OF_NUMBERS;
            of_fixed[static_cast<size_t>(&fixed - fixed_.data())] = {
                matcher.state_after(text), column.kind == TextValue::word || matcher.may_begin_before(alphabet, text)};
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
    for (size_t line = 0; line < found.size(); ++line) {
        uint32_t state = 0;
        for (size_t place = 0;;) {
            Column& column = columns_[place];
            const size_t i = column.next++;
            if (i >= column.count) return make_error(Code::damaged, "text columns: invalid values");
            const Fixed& fixed = column.fixed[column.choices.empty() ? 0 : static_cast<size_t>(column.choices[i])];
            const Known known = of_fixed[static_cast<size_t>(&fixed - fixed_.data())];
            if (place != 0 && (state != 0 || known.needs_value) && !matcher.is_match(state)) {
                if (!is_decoded(column)) TRY(ask_for(column));
                state = feed_value(state, column, i, times_ns[line]);
            }
            state = matcher.feed(state, {fixed.text, fixed.size}, known.after);
            if (fixed.next == 0) break;
            place = fixed.next;
        }
        if (!matcher.is_match(state)) found[line] = 0;
    }
    return true;
}

}  // namespace belfry::store
