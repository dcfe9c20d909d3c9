#pragma once

// The part of the D-Bus wire format that a client needs for method calls with string arguments. See "Message Protocol" in
// https://dbus.freedesktop.org/doc/dbus-specification.html.

#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::machine {

struct DbusCall {
    std::string_view destination;
    std::string_view path;
    std::string_view interface;
    std::string_view member;
    std::vector<std::string_view> arguments = {};
};
[[nodiscard]] std::string encode_dbus_call(const DbusCall& call, uint32_t serial);

/// After a read past the end, `ok` is false and all values are empty.
class DbusReader {
  public:
    DbusReader(std::string_view bytes, bool is_big_endian) : bytes_(bytes), is_big_endian_(is_big_endian) {}

    std::string_view take(size_t count);
    void align(size_t boundary) { take((boundary - position_ % boundary) % boundary); }
    uint32_t integer(size_t width = 4);
    /// A signature has a length of one byte.
    std::string_view string(size_t length_width = 4);
    /// A variant that holds a string or a 32-bit integer, as text.
    std::string variant();
    [[nodiscard]] bool ok() const { return ok_; }
    [[nodiscard]] bool has_more() const { return ok_ && position_ < bytes_.size(); }

  private:
    std::string_view bytes_;
    bool is_big_endian_;
    size_t position_ = 0;
    bool ok_ = true;
};

struct DbusMessage {
    uint64_t reply_serial = 0;  // 0 for a signal or a call
    std::string error_name;
    std::string signature;
    std::string body;
    bool is_big_endian = false;

    [[nodiscard]] DbusReader reader() const { return {body, is_big_endian}; }
};
/// Removes the first message from `buffer`. Nothing if it is incomplete.
[[nodiscard]] Result<std::optional<DbusMessage>> take_dbus_message(std::string& buffer);

}  // namespace belfry::ingest::machine
