#pragma once

#include <optional>
#include <string_view>

namespace belfry::redact {

struct CardNumber {
    size_t begin = 0;
    size_t size = 0;
};

/// The first card number in `text`, from `from` on: 13 to 19 digits, possibly separated by spaces or hyphens, with a card
/// network's prefix and a Luhn check digit. Decimal fractions are not card numbers. More than 16 ungrouped digits are taken
/// for a 64-bit ID, unless `name` or the preceding text mentions a card.
[[nodiscard]] std::optional<CardNumber> find_card(std::string_view text, size_t from = 0, std::string_view name = {});

/// A prefilter for `find_card`, which also accepts `+` in place of spaces.
[[nodiscard]] bool may_contain_card(std::string_view text);

}  // namespace belfry::redact
