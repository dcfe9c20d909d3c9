#pragma once

#include "base/result.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace belfry::codec {

// The JSON form of proto3 is turned into the protobuf form while it is read, by a table of the messages. So OTLP's signals
// have one decoder, whatever way they came, and answers that are JSON can also be given as protobuf.

struct JsonMessage;

struct JsonField {
    enum class Type : uint8_t {
        text,
        hex,     // bytes, as ids are written
        base64,  // bytes
        boolean,
        varint,  // int32, int64, uint32, uint64
        zigzag,  // sint32, sint64
        fixed32,
        fixed64,  // fixed64, sfixed64
        float64,
        enumeration,
        message,
    };
    std::string_view name;  // lowerCamelCase
    uint32_t number = 0;
    Type type = Type::text;
    const JsonMessage* message = nullptr;                               // of a message
    std::span<const std::pair<std::string_view, uint64_t>> names = {};  // of an enumeration
    bool repeated = false;
    bool map = false;            // an object whose names are keys; the type is that of its values
    uint32_t double_number = 0;  // of an int64: the field that takes the numbers which do not fit; 0: none
};
struct JsonMessage {
    /// What happens to a member, or an item of a list, that is valid JSON but does not fit its field.
    enum class BadValue : uint8_t {
        fail,     // the whole document is invalid
        omit,     // it counts as missing
        as_text,  // field 1 gets it as a string
        empty,  // a message becomes an empty one, which its reader rejects and counts; anything else counts as missing
    };
    std::span<const JsonField> fields;
    BadValue bad_value = BadValue::fail;
};

/// The protobuf form of a JSON object. Fields that are not known are skipped, null counts as missing, 64-bit numbers
/// may be strings, enumerations names or numbers, field names lowerCamelCase or as in the proto. `invalid` names the
/// place: "resourceMetrics.scopeMetrics.metrics.sum.dataPoints.timeUnixNano: ...". Nested at most 64 deep.
[[nodiscard]] Status json_to_protobuf(std::string_view json, const JsonMessage& message, std::string& out);

}  // namespace belfry::codec
