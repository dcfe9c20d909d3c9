#include "store/log/text_reader.h"

#include <cstring>

// A text without digits stands in fixed text or in a word: each value has a digit. So what is looked for is sought in each
// fixed text and each distinct word once, and a line has it when one of its parts does. Where it might begin or end in a
// value, or consists of what stands between digits, the lines have to be put together.

namespace belfry::store {
namespace {

bool contains(std::string_view text, std::string_view wanted) {
    return ::memmem(text.data(), text.size(), wanted.data(), wanted.size()) != nullptr;
}

/// Whether a value other than a word can have `wanted` in it.
bool may_be_in_value(std::string_view wanted) {
    constexpr std::string_view OF_VALUES = "abcdefABCDEF:.,/-";
    return wanted.find_first_not_of(OF_VALUES) == std::string_view::npos;
}

}  // namespace

// Numbers, times, dates and addresses begin and end with digits.
bool TextReader::may_cross(const Column& before, const Fixed& fixed, std::string_view wanted) const {
    const auto has_letters = [](const Column& column) {
        return column.kind == TextValue::hex || column.kind == TextValue::word;
    };
    const std::string_view text(fixed.text, fixed.size);
    const bool after_letters = &before != columns_.data() && has_letters(before);
    const bool before_letters = fixed.next != 0 && has_letters(columns_[fixed.next]);
    for (size_t part = 1; part < wanted.size(); ++part) {
        if (before_letters && text.ends_with(wanted.substr(0, part))) return true;
        if (after_letters && text.starts_with(wanted.substr(part))) return true;
    }
    return after_letters && before_letters && text.size() < wanted.size() && contains(wanted, text);
}

Result<bool> TextReader::search(std::string_view wanted, std::span<uint8_t> found) {
    if (wanted.find_first_of("0123456789") != std::string_view::npos || may_be_in_value(wanted)) return false;
    std::vector<uint8_t> in_fixed(fixed_.size());
    for (const Column& column : columns_)
        for (const Fixed& fixed : column.fixed) {
            if (may_cross(column, fixed, wanted)) return false;
            in_fixed[static_cast<size_t>(&fixed - fixed_.data())] = contains({fixed.text, fixed.size}, wanted) ? 1 : 0;
        }
    std::vector<uint8_t> in_word(words_.size());
    for (size_t i = 0; i < words_.size(); ++i)
        in_word[i] = contains(words_[i], wanted) ? 1 : 0;
    for (Column& column : columns_)
        column.next = 0;
    for (uint8_t& has : found) {
        uint8_t seen = 0;
        for (size_t place = 0;;) {
            Column& column = columns_[place];
            const size_t i = column.next++;
            if (i >= column.count) return make_error(Code::damaged, "text columns: invalid values");
            if (place != 0 && column.kind == TextValue::word) seen |= in_word[static_cast<size_t>(column.values[i])];
            const Fixed& fixed = column.fixed[column.choices.empty() ? 0 : static_cast<size_t>(column.choices[i])];
            seen |= in_fixed[static_cast<size_t>(&fixed - fixed_.data())];
            if (fixed.next == 0) break;
            place = fixed.next;
        }
        has &= seen;
    }
    return true;
}

}  // namespace belfry::store
