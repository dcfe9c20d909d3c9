#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace belfry::capture {

/// Reads the fields of a message that may be truncated. A read past the end returns what is there (zero for a number)
/// and clears `ok`, so a decoder checks once, after its reads. Views are valid as long as the input.
class FieldReader {
  public:
    explicit FieldReader(std::string_view bytes) : rest_(bytes) {}

    [[nodiscard]] bool ok() const { return ok_; }
    [[nodiscard]] std::string_view rest() const { return rest_; }
    void fail() {
        ok_ = false;
        rest_ = {};
    }

    std::string_view bytes(uint64_t count) {
        const std::string_view out = rest_.substr(0, count);
        ok_ = ok_ && out.size() == count;
        rest_.remove_prefix(out.size());
        return out;
    }
    /// Text up to a zero byte, which is consumed.
    std::string_view c_string() {
        const std::string_view out = bytes(std::min(rest_.find('\0'), rest_.size()));
        bytes(1);
        return out;
    }
    /// An unsigned big-endian integer of up to 8 bytes.
    uint64_t be(size_t count) {
        uint64_t value = 0;
        for (const char c : bytes(count))
            value = value << 8 | static_cast<uint8_t>(c);
        return ok_ ? value : 0;
    }
    uint64_t le(size_t count) { return count == 0 ? 0 : __builtin_bswap64(be(count)) >> (64 - 8 * count); }
    /// A signed integer of 1 to 8 bytes.
    int64_t signed_be(size_t count) { return extend_sign(be(count), count); }
    int64_t signed_le(size_t count) { return extend_sign(le(count), count); }
    uint8_t u8() { return static_cast<uint8_t>(be(1)); }

  private:
    static int64_t extend_sign(uint64_t value, size_t count) {
        const size_t shift = 64 - 8 * count;
        return static_cast<int64_t>(value << shift) >> shift;
    }

    std::string_view rest_;
    bool ok_ = true;
};

}  // namespace belfry::capture
