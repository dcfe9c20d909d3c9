#include "ingest/machine/dbus_message.h"

#include "base/number.h"

namespace belfry::ingest::machine {
namespace {

constexpr size_t DBUS_FIXED_HEADER_BYTES = 16;
constexpr size_t DBUS_MESSAGE_BYTES_MAX = 16 << 20;
enum class DbusField : uint8_t {
    path = 1,
    interface,
    member,
    error_name,
    reply_serial,
    destination,
    sender,
    signature
};

struct DbusWriter {
    std::string bytes;

    void align(size_t boundary) { bytes.resize((bytes.size() + boundary - 1) / boundary * boundary); }
    void integer(size_t value, size_t width = 4) {
        align(width);
        for (size_t i = 0; i < width; ++i)
            bytes += static_cast<char>(value >> (8 * i));
    }
    void string(std::string_view text, size_t length_width = 4) {
        integer(text.size(), length_width);
        bytes.append(text).push_back('\0');
    }
    void field(DbusField code, std::string_view type, std::string_view value) {
        align(8);
        integer(static_cast<size_t>(code), 1);
        string(type, 1);
        string(value, type == "g" ? 1 : 4);
    }
};

}  // namespace

std::string encode_dbus_call(const DbusCall& call, uint32_t serial) {
    DbusWriter body;
    for (const std::string_view argument : call.arguments)
        body.string(argument);
    DbusWriter fields;
    fields.field(DbusField::path, "o", call.path);
    fields.field(DbusField::interface, "s", call.interface);
    fields.field(DbusField::member, "s", call.member);
    fields.field(DbusField::destination, "s", call.destination);
    if (!call.arguments.empty()) fields.field(DbusField::signature, "g", std::string(call.arguments.size(), 's'));
    DbusWriter header{"l\1\2\1"};  // little-endian, method call, NO_AUTO_START, version 1
    header.integer(body.bytes.size());
    header.integer(serial);
    header.integer(fields.bytes.size());
    fields.align(8);
    return header.bytes + fields.bytes + body.bytes;
}

std::string_view DbusReader::take(size_t count) {
    ok_ = ok_ && count <= bytes_.size() - position_;
    return ok_ ? bytes_.substr(std::exchange(position_, position_ + count), count) : std::string_view();
}

uint32_t DbusReader::integer(size_t width) {
    align(width);
    const std::string_view bytes = take(width);
    uint32_t value = 0;
    for (size_t i = 0; i < bytes.size(); ++i)
        value = value << 8 | static_cast<uint8_t>(bytes[is_big_endian_ ? i : width - 1 - i]);
    return value;
}

std::string_view DbusReader::string(size_t length_width) {
    const std::string_view text = take(integer(length_width));
    take(1);
    return text;
}

std::string DbusReader::variant() {
    const std::string_view type = string(1);
    if (type == "u") return std::to_string(integer());
    if (type == "i") return std::to_string(static_cast<int32_t>(integer()));
    ok_ = ok_ && (type == "s" || type == "o" || type == "g");
    return std::string(string(type == "g" ? 1 : 4));
}

Result<std::optional<DbusMessage>> take_dbus_message(std::string& buffer) {
    if (buffer.size() < DBUS_FIXED_HEADER_BYTES) return std::optional<DbusMessage>();
    if ((buffer[0] != 'l' && buffer[0] != 'B') || buffer[3] != 1)
        return make_error(Code::corrupt, "not a D-Bus message");
    DbusMessage out{.is_big_endian = buffer[0] == 'B'};
    DbusReader header(buffer, out.is_big_endian);
    header.take(4);
    const size_t body_bytes = header.integer();
    header.integer();  // the serial
    const size_t field_bytes = header.integer();
    if (body_bytes + field_bytes > DBUS_MESSAGE_BYTES_MAX)
        return make_error(Code::too_large, "a D-Bus message exceeds {} bytes", DBUS_MESSAGE_BYTES_MAX);
    DbusReader fields(header.take(field_bytes), out.is_big_endian);
    header.align(8);
    out.body = header.take(body_bytes);
    if (!header.ok()) return std::optional<DbusMessage>();
    while (fields.has_more()) {
        fields.align(8);
        const auto code = static_cast<DbusField>(fields.integer(1));
        const std::string value = fields.variant();
        if (code == DbusField::error_name) out.error_name = value;
        if (code == DbusField::signature) out.signature = value;
        if (code == DbusField::reply_serial) out.reply_serial = parse_uint(value).value_or(0);
    }
    if (!fields.ok()) return make_error(Code::corrupt, "invalid D-Bus header");
    buffer.erase(0, DBUS_FIXED_HEADER_BYTES + (field_bytes + 7) / 8 * 8 + body_bytes);
    return std::optional(std::move(out));
}

}  // namespace belfry::ingest::machine
