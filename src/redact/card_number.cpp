#include "redact/card_number.h"

#include "base/terminal_color.h"
#include "redact/text.h"

namespace belfry::redact {
namespace {

constexpr size_t DIGITS_MIN = 13;
constexpr size_t DIGITS_MAX = 19;

/// ISO/IEC 7812, annex B.
bool luhn(std::string_view digits) {
    int sum = 0;
    for (size_t i = 0; i < digits.size(); ++i) {
        int digit = digits[digits.size() - 1 - i] - '0';
        if (i % 2 == 1 && (digit *= 2) > 9) digit -= 9;
        sum += digit;
    }
    return sum % 10 == 0;
}

/// Times in micro- and nanoseconds have as many digits, and each tenth the right last one; but no network begins like them.
bool has_network(std::string_view digits) {
    struct Network {
        int first;  // four digits
        int last;
        size_t digits_min;
        size_t digits_max;
    };
    static constexpr Network NETWORKS[] = {
        {4000, 4999, 13, 19},  // Visa
        {5100, 5599, 16, 16},  // Mastercard
        {2221, 2720, 16, 16},  // Mastercard
        {3400, 3499, 15, 15},  // American Express
        {3700, 3799, 15, 15},  // American Express
        {3528, 3589, 16, 19},  // JCB
        {3000, 3059, 14, 19},  // Diners Club
        {3600, 3699, 14, 19},  // Diners Club
        {3800, 3999, 14, 19},  // Diners Club
        {6011, 6011, 16, 19},  // Discover
        {6200, 6299, 16, 19},  // UnionPay
        {6440, 6599, 16, 19},  // Discover
        {5018, 5018, 13, 19},  // Maestro
        {5020, 5020, 13, 19},  // Maestro
        {5038, 5038, 13, 19},  // Maestro
        {5893, 5893, 13, 19},  // Maestro
        {6304, 6304, 13, 19},  // Maestro
        {6759, 6763, 13, 19},  // Maestro
    };
    int first = 0;
    for (const char c : digits.substr(0, 4))
        first = first * 10 + (c - '0');
    for (const Network& one : NETWORKS)
        if (first >= one.first && first <= one.last && digits.size() >= one.digits_min &&
            digits.size() <= one.digits_max)
            return true;
    return false;
}

bool mentions_card(std::string_view text) {
    constexpr size_t CONTEXT_BYTES = 32;
    const std::string near = lower(text.substr(text.size() - std::min(text.size(), CONTEXT_BYTES)));
    if (near.find("card") != std::string::npos) return true;
    for (size_t at = near.find("pan"); at != std::string::npos;
         at = near.find("pan", at + 1))  // primary account number
        if ((at == 0 || !is_alphanumeric(near[at - 1])) && !is_alphanumeric(near[at + 3])) return true;
    return false;
}

}  // namespace

std::optional<CardNumber> find_card(std::string_view text, size_t from, std::string_view name) {
    constexpr size_t USUAL_DIGITS_MAX = 16;
    for (size_t begin = from; begin + DIGITS_MIN <= text.size(); ++begin) {
        if (!is_digit(text[begin])) continue;
        if (begin > 0 && is_alphanumeric(text[begin - 1]) && !ends_color(text, begin - 1)) continue;
        if (begin > 1 && text[begin - 1] == '.' && is_digit(text[begin - 2])) continue;
        // groups of digits with one blank or hyphen between them; other numbers may follow the card's
        std::string digits;
        size_t end = 0;
        for (size_t i = begin; i < text.size() && digits.size() <= DIGITS_MAX; ++i) {
            if (!is_digit(text[i])) {
                if ((text[i] != ' ' && text[i] != '-') || !is_digit(text[i - 1])) break;
                continue;
            }
            digits += text[i];
            const bool ends = i + 1 == text.size() || !is_alphanumeric(text[i + 1]);
            if (!ends || digits.size() < DIGITS_MIN || digits.size() > DIGITS_MAX || !has_network(digits) ||
                !luhn(digits))
                continue;
            const bool like_an_id = digits.size() > USUAL_DIGITS_MAX && digits.size() == i + 1 - begin;
            if (!like_an_id || mentions_card(name) || mentions_card(text.substr(0, begin))) end = i + 1;
        }
        if (end > 0) return CardNumber{begin, end - begin};
    }
    return std::nullopt;
}

// A card number spans at least 13 bytes, so it is enough to examine the surroundings of every 13th.
bool may_contain_card(std::string_view text) {
    const auto in_number = [](char c) { return is_digit(c) | (c == ' ') | (c == '-') | (c == '+'); };
    constexpr size_t HALF = DIGITS_MIN / 2;
    for (size_t at = DIGITS_MIN - 1; at < text.size(); at += DIGITS_MIN) {
        // A long enough run also covers one of two more bytes. Testing all three at once saves branch mispredictions.
        const char after = text[std::min(at + HALF, text.size() - 1)];
        if (!(in_number(text[at]) & (in_number(text[at - HALF]) | in_number(after)))) continue;
        size_t begin = at;
        while (begin > 0 && in_number(text[begin - 1]))
            --begin;
        while (at < text.size() && in_number(text[at]))
            ++at;
        const std::string_view run = text.substr(begin, at - begin);
        if (run.size() >= DIGITS_MIN && (run.find('+') != run.npos || find_card(run, 0, "card"))) return true;
    }
    return false;
}

}  // namespace belfry::redact
