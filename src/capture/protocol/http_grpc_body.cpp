#include "capture/protocol/http_grpc_body.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/utf8.h"
#include "capture/protocol/field_reader.h"
#include "capture/protocol/row_text.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr int NESTING_MAX = 8;

enum WireType : uint8_t { varint = 0, fixed64 = 1, sized = 2, fixed32 = 5 };

/// Without a schema, text is told from a nested message by the absence of control characters.
bool looks_like_text(std::string_view bytes) {
    constexpr size_t CUT_CHARACTER_BYTES_MAX = 3;
    const auto is_control = [](unsigned char c) { return c < ' ' && c != '\n' && c != '\r' && c != '\t'; };
    return !bytes.starts_with('\n') && std::none_of(bytes.begin(), bytes.end(), is_control) &&
           utf8_prefix(bytes) + CUT_CHARACTER_BYTES_MAX >= bytes.size();
}

/// Compressed or encrypted data and arrays of numbers. As text they are unreadable, and expensive to redact.
bool is_opaque(std::string_view bytes) {
    constexpr size_t SHOWN_BYTES_MAX = 32;
    const auto is_unreadable = [](unsigned char c) { return c < '\t' || c > '~'; };
    return bytes.size() > SHOWN_BYTES_MAX && !looks_like_text(bytes) &&
           3 * std::ranges::count_if(bytes, is_unreadable) > std::ssize(bytes);
}

bool append_fields(std::string& out, std::string_view message, bool truncated, int depth, bool redact);

void append_sized(std::string& out, std::string_view value, bool truncated, int depth, bool redact) {
    if (!looks_like_text(value) && depth < NESTING_MAX) {
        const size_t size_before = out.size();
        out += " { ";
        if (append_fields(out, value, truncated, depth + 1, redact)) {
            if (!truncated) out += " }";
            return;
        }
        out.resize(size_before);
    }
    if (is_opaque(value)) {
        out.append(": ").append(BINARY_TEXT);
        return;
    }
    if (redact && !looks_like_text(value) && contains_secret_name(value)) value = REDACTED_VALUE;
    out += ": ";
    append_json_string(out, value);
    if (truncated) out.pop_back();  // an open quote lets redaction see that the text is incomplete
}

/// False if the bytes are not a Protobuf message.
bool append_fields(std::string& out, std::string_view message, bool truncated, int depth, bool redact) {
    ByteReader reader(message);
    bool has_secret_key = false;  // a map entry has its key in field 1 and its value in field 2
    for (const char* separator = ""; !reader.done(); separator = " ") {
        uint64_t tag = 0;
        uint64_t number = 0;
        uint32_t number32 = 0;
        if (!reader.varint(&tag)) return truncated;
        const uint64_t type = tag & 7;
        if (tag >> 3 == 0 || (type > sized && type != fixed32)) return false;
        const bool complete = type == fixed64   ? reader.le(&number)
                              : type == fixed32 ? reader.le(&number32)
                                                : reader.varint(&number);
        if (!complete) return truncated;
        out += fmt::format("{}{}", separator, tag >> 3);
        if (type == varint) {
            out += fmt::format(": {}", static_cast<int64_t>(number));
        } else if (type != sized) {
            out += fmt::format(": {:#x}", number | number32);
        } else {
            std::string_view value;
            if (number > reader.left() && !truncated) return false;
            if (!reader.bytes(std::min<uint64_t>(number, reader.left()), &value)) return false;
            append_sized(out, has_secret_key && tag >> 3 == 2 ? REDACTED_VALUE : value, value.size() < number, depth,
                         redact);
            has_secret_key = redact && tag >> 3 == 1 && looks_like_text(value) && is_secret_path(value);
        }
    }
    return true;
}

}  // namespace

std::string grpc_body_text(std::string_view body, size_t bytes_max, bool redact) {
    std::string out;
    FieldReader reader(body);
    while (!reader.rest().empty() && out.size() < bytes_max) {
        const uint8_t flags = reader.u8();
        const uint64_t size = reader.be(4);
        if (!reader.ok()) break;
        const std::string_view message = reader.bytes(size);
        if (!out.empty()) out += '\n';
        const size_t size_before = out.size();
        if (flags == 1) {
            out += "[compressed message]";
        } else if (!append_fields(out, message, !reader.ok(), 0, redact)) {
            out.resize(size_before);
            out += is_opaque(message) ? BINARY_TEXT : message;  // another codec, such as JSON
        }
    }
    if (out.size() > bytes_max) out.resize(bytes_max);
    return out;
}

std::string_view grpc_web_status(std::string_view bytes) {
    for (const std::string_view name : {"grpc-status:", "Grpc-Status:"}) {
        std::string_view value;
        for (size_t at = 0; (at = bytes.find(name)) != bytes.npos; value = bytes)
            bytes.remove_prefix(at + name.size());
        if (!value.empty()) return trim_blanks(value.substr(0, value.find_first_of("\r\n")));
    }
    return {};
}

}  // namespace belfry::capture
