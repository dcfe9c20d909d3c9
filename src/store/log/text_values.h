#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::store {

/// What stands in a text and differs from line to line. `form` says how it is written.
struct TextValue {
    enum Kind : uint8_t {
        number,  // digits, 1 to 19. Form: how many, if all of a column have as many; 0: no leading zeros; 255: see format
        time,    // 23:59:59 with up to 9 digits of a fraction. Form: TimeForm
        date,    // 2026-12-24 as 20261224. Form: what stands between
        address,  // 10.0.0.1
        hex,      // a hexadecimal number. Form: how many digits, 6 to 64, with HEX_UPPER; 0: a UUID
        word,     // anything else with digits
    };
    Kind kind = number;
    uint8_t form = 0;
    const char* begin = nullptr;
    const char* end = nullptr;
};
inline constexpr size_t VALUE_KINDS = TextValue::word + 1;

inline constexpr size_t NUMBER_DIGITS_MAX = 19;  // they fit 64 bits
inline constexpr uint8_t HEX_UPPER = 0x80;
inline constexpr uint8_t HEX_DIGITS_MAX = 64;
inline constexpr size_t UUID_CHARACTERS = 36;
/// Bytes of such a hexadecimal number, two digits each; the last may be half empty.
[[nodiscard]] constexpr size_t hex_bytes(uint8_t form) {
    return form == 0 ? 16 : (static_cast<size_t>(form & ~HEX_UPPER) + 1) / 2;
}

/// The form of a time of day as a byte: bits 0-3 digits of the fraction, bits 4-5 what stands before it, bit 6 what stands
/// between hours, minutes and seconds.
struct TimeForm {
    unsigned digits = 0;
    char before_fraction = '.';  // . , :
    char between = ':';          // : .
    [[nodiscard]] uint8_t to_byte() const;
    /// In the unit of the last digit of the fraction.
    [[nodiscard]] int64_t of_timestamp(int64_t time_ns) const;
    [[nodiscard]] int64_t units_a_day() const;
    [[nodiscard]] static TimeForm of(uint8_t byte);
};

/// Finds the values of one text after another.
class ValueFinder {
  public:
    explicit ValueFinder(std::string_view text)
        : position_(text.data()), end_(text.data() + text.size()), examined_(position_) {}

    /// False: there are no more.
    [[nodiscard]] bool next(TextValue& out);

  private:
    [[nodiscard]] bool find_word(const char* run, const char* run_end, TextValue& out);

    const char* position_;  // behind the last value
    const char* const end_;
    const char* examined_;  // what lies before is no word as a whole
    bool after_date_ = false;
};

/// As an integer; not for `hex` and `word`. A time counts in the unit of its last digit.
[[nodiscard]] int64_t integer_of(const TextValue& value);
/// Appends the bytes of a `hex`.
void put_hex(const TextValue& value, std::string& out);

}  // namespace belfry::store
