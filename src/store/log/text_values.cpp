#include "store/log/text_values.h"

#include "base/bytes.h"

#include <array>

namespace belfry::store {
namespace {

enum Class : uint8_t { NONE = 0, DIGIT = 1, LOWER_HEX = 2, UPPER_HEX = 4, LETTER = 8, DELIMITER = 16 };
constexpr std::array<uint8_t, 256> CLASSES = [] {
    std::array<uint8_t, 256> out{};
    for (size_t c = 0; c < 0x80; ++c) {
        const size_t small = c | 0x20;
        if (c >= '0' && c <= '9') out[c] = DIGIT;
        if (small >= 'a' && small <= 'z') out[c] = small > 'f' ? LETTER : c == small ? LOWER_HEX : UPPER_HEX;
    }
    for (const char c : std::string_view(" \t\n\"'=,;()[]{}<>|&?/"))
        out[static_cast<unsigned char>(c)] = DELIMITER;
    return out;
}();
constexpr uint8_t ALPHANUMERIC = DIGIT | LOWER_HEX | UPPER_HEX | LETTER;

uint8_t class_of(char c) {
    return CLASSES[static_cast<unsigned char>(c)];
}
bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_alphanumeric(char c) {
    return (class_of(c) & ALPHANUMERIC) != 0;
}
bool are_digits(const char* p, size_t count) {
    return std::all_of(p, p + count, [](char c) { return is_digit(c); });
}
int64_t two_digits(const char* p) {
    return (p[0] - '0') * 10 + (p[1] - '0');
}

const char* find_digit(const char* p, const char* end) {
    constexpr uint64_t HIGH = 0x8080808080808080;
    constexpr uint64_t ONES = 0x0101010101010101;
    for (; end - p >= 8; p += 8) {
        // a byte of '0' to '9' gets its high bit from the first sum and not from the second
        const auto bytes = get_le<uint64_t>(p);
        const uint64_t low = bytes & ~HIGH;
        const uint64_t found = (low + ONES * (0x80 - '0')) & ~(low + ONES * (0x7F - '9')) & ~bytes & HIGH;
        if (found != 0) return p + std::countr_zero(found) / 8;
    }
    while (p != end && !is_digit(*p))
        ++p;
    return p;
}

/// The end of 23:59:59.123, or null.
const char* find_time(const char* p, const char* end, uint8_t& form) {
    constexpr size_t LENGTH = 8;
    constexpr size_t FRACTION_MAX = 9;
    if (end - p < static_cast<ptrdiff_t>(LENGTH) || p[2] != p[5] || !are_digits(p + 3, 2) || !are_digits(p + 6, 2))
        return nullptr;
    if (two_digits(p) > 23 || two_digits(p + 3) > 59 || two_digits(p + 6) > 59) return nullptr;
    TimeForm found{.between = p[2]};
    p += LENGTH;
    if (p != end && is_digit(*p)) return nullptr;
    if (end - p >= 2 && (*p == '.' || *p == ',' || *p == ':') && is_digit(p[1])) {
        size_t digits = 1;
        while (digits <= FRACTION_MAX && p + 1 + digits != end && is_digit(p[1 + digits]))
            ++digits;
        if (digits <= FRACTION_MAX) {
            found.digits = static_cast<unsigned>(digits);
            found.before_fraction = *p;
            p += 1 + digits;
        }
    }
    form = found.to_byte();
    return p;
}

const char* find_date(const char* p, const char* end) {
    constexpr size_t LENGTH = 10;
    const bool matches = end - p >= static_cast<ptrdiff_t>(LENGTH) && p[4] == p[7] &&
                         (p[4] == '-' || p[4] == '/' || p[4] == '.') && are_digits(p, 4) && are_digits(p + 5, 2) &&
                         are_digits(p + 8, 2) && (p + LENGTH == end || !is_digit(p[LENGTH]));
    return matches ? p + LENGTH : nullptr;
}

/// The end of 10.0.0.1, or null.
const char* find_address(const char* p, const char* end) {
    for (int octet = 0; octet < 4; ++octet) {
        if (octet > 0 && (p == end || *p++ != '.')) return nullptr;
        const char* const begin = p;
        int value = 0;
        while (p != end && p - begin < 4 && is_digit(*p))
            value = value * 10 + (*p++ - '0');
        if (p == begin || value > 255 || (*begin == '0' && p - begin > 1)) return nullptr;
    }
    if (p == end) return p;
    return is_alphanumeric(*p) || (*p == '.' && p + 1 != end && is_alphanumeric(p[1])) ? nullptr : p;
}

const char* find_uuid(const char* p, const char* end) {
    if (end - p < static_cast<ptrdiff_t>(UUID_CHARACTERS)) return nullptr;
    for (size_t i = 0; i < UUID_CHARACTERS; ++i) {
        const bool is_between = i == 8 || i == 13 || i == 18 || i == 23;
        if (is_between ? p[i] != '-' : (class_of(p[i]) & (DIGIT | LOWER_HEX)) == 0) return nullptr;
    }
    p += UUID_CHARACTERS;
    return p != end && is_alphanumeric(*p) ? nullptr : p;
}

}  // namespace

uint8_t TimeForm::to_byte() const {
    const unsigned before = before_fraction == '.' ? 0 : before_fraction == ',' ? 1 : 2;
    return static_cast<uint8_t>(digits | before << 4 | (between == '.' ? 1U << 6 : 0U));
}

TimeForm TimeForm::of(uint8_t byte) {
    return {byte & 15U, ".,::"[byte >> 4 & 3], (byte >> 6 & 1) != 0 ? '.' : ':'};
}

int64_t TimeForm::units_a_day() const {
    int64_t out = 86'400;
    for (unsigned i = 0; i < digits; ++i)
        out *= 10;
    return out;
}

int64_t TimeForm::of_timestamp(int64_t time_ns) const {
    constexpr int64_t DAY_NS = 86'400'000'000'000;
    const int64_t of_day = (time_ns % DAY_NS + DAY_NS) % DAY_NS;
    if (digits == 0) return of_day / 1'000'000'000;  // the common units need no division instruction
    if (digits == 3) return of_day / 1'000'000;
    return of_day / (DAY_NS / units_a_day());
}

// A word with letters and digits that change often, as a version, a token or the name of a package, is one value and not many numbers.
bool ValueFinder::find_word(const char* run, const char* run_end, TextValue& out) {
    constexpr int DIGIT_RUNS = 3;  // or one less, where they are the smaller part
    constexpr int CHANGES = 5;     // between letters and digits of one run
    constexpr ptrdiff_t LONG_RUN = 24;
    const char* begin = run;
    while (begin != position_ && class_of(begin[-1]) != DELIMITER)
        --begin;
    int digit_runs = 0;
    int digits = 0;
    int letters = 0;
    const char* p = begin;
    for (bool in_digits = false; p != end_ && class_of(*p) != DELIMITER; ++p) {
        const uint8_t c = class_of(*p);
        digit_runs += c == DIGIT && !in_digits ? 1 : 0;
        in_digits = c == DIGIT;
        digits += in_digits ? 1 : 0;
        letters += (c & ALPHANUMERIC & ~DIGIT) != 0 ? 1 : 0;
    }
    examined_ = p;
    if (letters == 0) return false;
    int changes = 0;
    bool run_has_letters = false;
    for (const char* c = run; c != run_end; ++c) {
        changes += c != run && is_digit(*c) != is_digit(c[-1]) ? 1 : 0;
        run_has_letters = run_has_letters || !is_digit(*c);
    }
    if (letters >= 2 * digits) ++digit_runs;
    if (digit_runs < DIGIT_RUNS && (!run_has_letters || (changes < CHANGES && run_end - run < LONG_RUN))) return false;
    while (p != run_end && !is_alphanumeric(p[-1]))
        --p;
    out = {TextValue::word, 0, begin, p};
    return true;
}

bool ValueFinder::next(TextValue& out) {
    constexpr ptrdiff_t HEX_DIGITS_LEAST = 6;
    constexpr ptrdiff_t LONG_NUMBER = 32;  // more likely a hexadecimal number that has no letters
    const char* const digit = find_digit(position_, end_);
    if (digit == end_) return false;
    const char* digits_end = digit + 1;
    while (digits_end != end_ && is_digit(*digits_end))
        ++digits_end;
    const auto digits = static_cast<size_t>(digits_end - digit);
    const char after = digits_end != end_ ? *digits_end : ' ';
    const auto found = [&](TextValue::Kind kind, uint8_t form, const char* begin, const char* end) {
        out = {kind, form, begin, end};
        position_ = end;
        return true;
    };
    const bool after_date = after_date_ && digit - position_ < 2;
    after_date_ = false;
    uint8_t form = 0;
    if (digits == 2 && (after == ':' || (after == '.' && after_date)))
        if (const char* end = find_time(digit, end_, form)) return found(TextValue::time, form, digit, end);
    const bool begins_run = digit == position_ || !is_alphanumeric(digit[-1]);
    if (begins_run && !is_alphanumeric(after)) {
        if (digits == 4)
            if (const char* end = find_date(digit, end_)) {
                found(TextValue::date, static_cast<uint8_t>(after), digit, end);
                return after_date_ = true;
            }
        const bool is_alone = class_of(after) == DELIMITER && (digit == position_ || class_of(digit[-1]) == DELIMITER);
        if (is_alone && digits <= NUMBER_DIGITS_MAX) return found(TextValue::number, 0, digit, digits_end);
        if (digits <= 3 && after == '.')
            if (const char* end = find_address(digit, end_)) return found(TextValue::address, 0, digit, end);
    }

    const char* run = digit;
    const char* run_end = digits_end;
    uint8_t classes = DIGIT;
    while (run != position_ && is_alphanumeric(run[-1]))
        classes |= class_of(*--run);
    while (run_end != end_ && is_alphanumeric(*run_end))
        classes |= class_of(*run_end++);
    const ptrdiff_t length = run_end - run;
    if (length == 8)
        if (const char* end = find_uuid(run, end_)) return found(TextValue::hex, 0, run, end);
    const bool is_upper = classes == (DIGIT | UPPER_HEX);
    if (length <= HEX_DIGITS_MAX && ((length >= HEX_DIGITS_LEAST && (is_upper || classes == (DIGIT | LOWER_HEX))) ||
                                     (length >= LONG_NUMBER && classes == DIGIT)))
        return found(TextValue::hex, static_cast<uint8_t>(length | (is_upper ? HEX_UPPER : 0)), run, run_end);
    if (digit >= examined_ && find_word(run, run_end, out)) {
        position_ = out.end;
        return true;
    }
    return found(digits <= NUMBER_DIGITS_MAX ? TextValue::number : TextValue::word, 0, digit, digits_end);
}

int64_t integer_of(const TextValue& value) {
    const char* p = value.begin;
    uint64_t out = 0;
    if (value.kind == TextValue::time) {
        out = static_cast<uint64_t>(two_digits(p) * 3'600 + two_digits(p + 3) * 60 + two_digits(p + 6));
        p += 8;
    }
    const auto digit = [](char c) { return static_cast<uint64_t>(c - '0'); };
    if (value.kind == TextValue::address) {
        uint64_t octet = 0;
        for (; p != value.end; ++p) {  // without branches, because the lengths of octets are unpredictable
            const uint64_t is_dot = *p == '.' ? 1 : 0;
            out = (out | (octet & -is_dot)) << (8 * is_dot);
            octet = (octet * 10 + digit(*p)) & (is_dot - 1);
        }
        return static_cast<int64_t>(out | octet);
    }
    for (; p != value.end; ++p)
        if (is_digit(*p)) out = out * 10 + digit(*p);
    return static_cast<int64_t>(out);
}

void put_hex(const TextValue& value, std::string& out) {
    const size_t before = out.size();
    out.resize(before + hex_bytes(value.form));
    char* to = out.data() + before;
    const auto digit = [](char c) { return (c & 15) + 9 * (c >> 6); };
    const char* p = value.begin;
    for (const char* const end = value.end; end - p >= 2; p += 2) {
        if (*p == '-') ++p;  // the groups of a UUID have even lengths
        *to++ = static_cast<char>(digit(p[0]) << 4 | digit(p[1]));
    }
    if (p != value.end) *to = static_cast<char>(digit(*p) << 4);
}

}  // namespace belfry::store
