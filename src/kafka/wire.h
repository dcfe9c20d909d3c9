#pragma once

#include "base/bytes.h"

#include <bit>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::kafka {

// Kafka's two encodings. Classic: lengths are integers of 2 or 4 bytes, -1 is null. Flexible, of newer versions of a request:
// lengths are varints of one more, 0 is null, and each struct ends with tagged fields.

/// Reads a request. After the first field that does not fit all others are empty, and `ok` says so.
class RequestReader {
  public:
    RequestReader(std::string_view bytes, bool flexible) : in_(bytes), flexible_(flexible) {}

    [[nodiscard]] bool ok() const { return ok_; }
    /// What is not read yet.
    [[nodiscard]] std::string_view rest() const { return {in_.position(), in_.left()}; }

    int8_t i8() { return static_cast<int8_t>(integer<uint8_t>()); }
    int16_t i16() { return static_cast<int16_t>(__builtin_bswap16(integer<uint16_t>())); }
    int32_t i32() { return static_cast<int32_t>(__builtin_bswap32(integer<uint32_t>())); }
    int64_t i64() { return static_cast<int64_t>(__builtin_bswap64(integer<uint64_t>())); }
    bool boolean() { return i8() != 0; }
    std::string_view uuid() { return take(16); }

    std::optional<std::string_view> text_or_null() { return sized(flexible_ ? varint() - 1 : i16()); }
    std::string_view text() { return text_or_null().value_or(std::string_view()); }
    std::optional<std::string_view> bytes_or_null() { return sized(flexible_ ? varint() - 1 : i32()); }
    std::string_view bytes() { return bytes_or_null().value_or(std::string_view()); }

    /// Calls `read` for each element; false when the list is null.
    template <typename Read>
    bool each(const Read& read) {
        const int64_t count = flexible_ ? varint() - 1 : i32();
        if (count < 0) return false;
        if (static_cast<uint64_t>(count) > in_.left()) ok_ = false;  // each takes a byte at least
        for (int64_t i = 0; i < count && ok_; ++i) {
            ok_ = ++elements_ <= ELEMENTS_MAX;
            read();
        }
        return true;
    }
    /// The end of a struct: what newer clients add is passed over.
    void end_struct() {
        if (!flexible_) return;
        for (int64_t count = varint(); count > 0 && ok_; --count) {
            (void)varint();  // its number
            (void)take(static_cast<size_t>(varint()));
        }
    }

  private:
    template <typename T>
    T integer() {
        T out{};
        ok_ = ok_ && in_.le(&out);
        return ok_ ? out : T{};
    }
    int64_t varint() {
        uint64_t out = 0;
        ok_ = ok_ && in_.varint(&out) && out <= UINT32_MAX;
        return ok_ ? static_cast<int64_t>(out) : 0;
    }
    std::string_view take(size_t size) {
        std::string_view out;
        ok_ = ok_ && in_.bytes(size, &out);
        return ok_ ? out : std::string_view();
    }
    std::optional<std::string_view> sized(int64_t size) {
        if (size < 0) return std::nullopt;
        return take(static_cast<size_t>(size));
    }

    static constexpr uint32_t ELEMENTS_MAX = 200'000;  // of all lists: each takes more memory than it has bytes

    ByteReader in_;
    const bool flexible_;
    bool ok_ = true;
    uint32_t elements_ = 0;
};

/// Appends a response.
class ResponseWriter {
  public:
    ResponseWriter(std::string& out, bool flexible) : out_(out), flexible_(flexible) {}

    ResponseWriter& i8(int8_t value) {
        out_.push_back(static_cast<char>(value));
        return *this;
    }
    ResponseWriter& i16(int16_t value) {
        put_le(out_, __builtin_bswap16(static_cast<uint16_t>(value)));
        return *this;
    }
    ResponseWriter& i32(int32_t value) {
        put_be32(out_, static_cast<uint32_t>(value));
        return *this;
    }
    ResponseWriter& i64(int64_t value) {
        put_be64(out_, static_cast<uint64_t>(value));
        return *this;
    }
    ResponseWriter& boolean(bool value) { return i8(value ? 1 : 0); }
    ResponseWriter& f64(double value) { return i64(std::bit_cast<int64_t>(value)); }
    /// 16 bytes; "" is the null UUID.
    ResponseWriter& uuid(std::string_view value) {
        out_.append(value).append(16 - value.size(), '\0');
        return *this;
    }
    ResponseWriter& text(std::string_view value) {
        if (flexible_)
            put_varint(out_, value.size() + 1);
        else
            i16(static_cast<int16_t>(value.size()));
        out_.append(value);
        return *this;
    }
    /// Null when there is none.
    ResponseWriter& text_or_null(std::optional<std::string_view> value) {
        if (value) return text(*value);
        return flexible_ ? i8(0) : i16(-1);
    }
    ResponseWriter& bytes(std::string_view value) {
        begin_bytes(value.size());
        out_.append(value);
        return *this;
    }
    /// So many follow, appended to `out` by the caller.
    void begin_bytes(size_t size) { begin_list(size); }
    ResponseWriter& begin_list(size_t count) {
        if (flexible_)
            put_varint(out_, count + 1);
        else
            i32(static_cast<int32_t>(count));
        return *this;
    }
    ResponseWriter& null_list() { return flexible_ ? i8(0) : i32(-1); }
    void end_struct() {
        if (flexible_) out_.push_back('\0');
    }
    /// The same with fields that not every client knows: their numbers, which rise, and what they hold. Flexible alone.
    void end_struct(std::initializer_list<std::pair<uint32_t, std::string_view>> tagged) {
        put_varint(out_, tagged.size());
        for (const auto& [number, value] : tagged) {
            put_varint(out_, number);
            put_varint(out_, value.size());
            out_.append(value);
        }
    }
    [[nodiscard]] std::string& out() { return out_; }
    void note_denial() { has_denial_ = true; }
    [[nodiscard]] bool has_denial() const { return has_denial_; }

  private:
    std::string& out_;
    const bool flexible_;
    bool has_denial_ = false;
};

}  // namespace belfry::kafka
