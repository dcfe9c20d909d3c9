#include "codec/otlp_value.h"

#include "base/base64.h"
#include "base/number.h"

namespace belfry::codec {
namespace {

using model::AttributeValue;
using model::ValueKind;

enum Field : uint32_t { TEXT = 1, BOOLEAN = 2, INTEGER = 3, REAL = 4, ARRAY = 5, MAP = 6, BYTES = 7 };

/// The outermost part; `inner` is the encoded list of an array or map.
bool read_outer(std::string_view any_value, AttributeValue& out, std::string_view& inner) {
    out = {};
    ProtoReader fields(any_value);
    while (fields.next()) {
        switch (fields.field()) {
            case TEXT:
                out.kind = ValueKind::text;
                out.text = fields.bytes();
                break;
            case BOOLEAN:
                out.kind = ValueKind::boolean;
                out.boolean = fields.boolean();
                break;
            case INTEGER:
                out.kind = ValueKind::integer;
                out.integer = fields.int64();
                break;
            case REAL:
                out.kind = ValueKind::real;
                out.real = fields.float64();
                break;
            case ARRAY:
            case MAP:
                out.kind = fields.field() == ARRAY ? ValueKind::array : ValueKind::map;
                out.text = any_value;
                inner = fields.bytes();
                break;
            case BYTES:
                out.kind = ValueKind::bytes;
                out.text = fields.bytes();
                break;
            default: break;
        }
    }
    return fields.ok();
}

/// A short text or a small integer, with the fields in their usual order: nearly all attributes are. False for others.
bool read_usual_attribute(std::string_view key_value, model::Attribute& out) {
    constexpr uint8_t KEY = 1 << 3 | 2;
    constexpr uint8_t VALUE = 2 << 3 | 2;
    constexpr uint8_t TEXT_VALUE = TEXT << 3 | 2;
    constexpr uint8_t INTEGER_VALUE = INTEGER << 3;
    constexpr size_t SHORT = 128;  // lengths and integers below take one byte
    const size_t size = key_value.size();
    const auto byte = [&](size_t at) { return static_cast<uint8_t>(key_value[at]); };
    if (size < 2 || size >= 2 * SHORT || byte(0) != KEY || byte(1) >= SHORT) return false;
    const size_t value = 2 + size_t{byte(1)};
    if (value + 4 > size || byte(value) != VALUE || byte(value + 1) != size - value - 2 || size - value - 2 >= SHORT)
        return false;
    const uint8_t number = byte(value + 3);
    if (byte(value + 2) == TEXT_VALUE && number == size - value - 4) {
        out.value.kind = ValueKind::text;
        out.value.text = key_value.substr(value + 4);
    } else if (byte(value + 2) == INTEGER_VALUE && value + 4 == size && number < SHORT) {
        out.value.kind = ValueKind::integer;
        out.value.integer = number;
    } else {
        return false;
    }
    out.key = key_value.substr(2, value - 2);
    return true;
}

Status read_value_at(std::string_view any_value, AttributeValue& out, int depth);

Status read_attribute_at(std::string_view key_value, model::Attribute& out, int depth) {
    out = {};
    std::string_view value;
    ProtoReader fields(key_value);
    while (fields.next()) {
        if (fields.field() == 1)
            out.key = fields.bytes();
        else if (fields.field() == 2)
            value = fields.bytes();
    }
    if (!fields.ok()) return make_error(Code::invalid, "malformed KeyValue message");
    return read_value_at(value, out.value, depth);
}

Status read_value_at(std::string_view any_value, AttributeValue& out, int depth) {
    if (depth > VALUE_DEPTH_MAX)
        return make_error(Code::invalid, "an attribute is nested more than {} deep", VALUE_DEPTH_MAX);
    std::string_view inner;
    if (!read_outer(any_value, out, inner)) return make_error(Code::invalid, "malformed AnyValue message");
    if (out.kind != ValueKind::array && out.kind != ValueKind::map) return {};
    model::Attribute element;
    ProtoReader elements(inner);
    while (elements.next()) {
        if (elements.field() != 1) continue;
        if (out.kind == ValueKind::map)
            TRY(read_attribute_at(elements.bytes(), element, depth + 1));
        else
            TRY(read_value_at(elements.bytes(), element.value, depth + 1));
    }
    if (!elements.ok()) return make_error(Code::invalid, "malformed list in an AnyValue message");
    return {};
}

std::string_view list_of(const AttributeValue& value) {
    std::string_view inner;
    AttributeValue same;
    if (value.kind == ValueKind::array || value.kind == ValueKind::map) (void)read_outer(value.text, same, inner);
    return inner;
}

std::string base64_of(std::string_view bytes, const BytesFilter& filter) {
    return filter ? encode_base64(filter(bytes)) : encode_base64(bytes);
}

void append_json_at(JsonWriter& json, const AttributeValue& value, int depth, const BytesFilter& filter) {
    switch (value.kind) {
        case ValueKind::text: json.string(value.text); return;
        case ValueKind::boolean: json.boolean(value.boolean); return;
        case ValueKind::integer: json.integer(value.integer); return;
        case ValueKind::real: json.number(value.real); return;
        case ValueKind::bytes: json.string(base64_of(value.text, filter)); return;
        case ValueKind::none: json.null(); return;
        case ValueKind::array:
        case ValueKind::map: break;
    }
    if (depth > VALUE_DEPTH_MAX) {  // none that was read by read_value
        json.null();
        return;
    }
    const bool map = value.kind == ValueKind::map;
    map ? json.begin_object() : json.begin_array();
    ValueWalk walk(value);
    while (walk.next()) {
        if (map) json.key(walk.element().key);
        append_json_at(json, walk.element().value, depth + 1, filter);
    }
    map ? json.end_object() : json.end_array();
}

}  // namespace

Status read_attribute(std::string_view key_value, model::Attribute& out) {
    out = {};
    return read_usual_attribute(key_value, out) ? Status() : read_attribute_at(key_value, out, 0);
}

Status read_value(std::string_view any_value, AttributeValue& out) {
    return read_value_at(any_value, out, 0);
}

AttributeValue value_of(std::string_view any_value) {
    AttributeValue out;
    std::string_view inner;
    return read_outer(any_value, out, inner) ? out : AttributeValue();
}

void write_value(const AttributeValue& value, std::string& out) {
    ProtoWriter writer(out);
    switch (value.kind) {
        case ValueKind::none: break;
        case ValueKind::text: writer.bytes(TEXT, value.text); break;
        case ValueKind::boolean: writer.varint(BOOLEAN, value.boolean ? 1 : 0); break;
        case ValueKind::integer: writer.int64(INTEGER, value.integer); break;
        case ValueKind::real: writer.float64(REAL, value.real); break;
        case ValueKind::bytes: writer.bytes(BYTES, value.text); break;
        case ValueKind::array:
        case ValueKind::map: out += value.text; break;
    }
}

uint64_t value_size(const AttributeValue& value) {
    switch (value.kind) {
        case ValueKind::none: return 0;
        case ValueKind::text:
        case ValueKind::bytes: return 1 + varint_size(value.text.size()) + value.text.size();
        case ValueKind::boolean: return 2;
        case ValueKind::integer: return 1 + varint_size(static_cast<uint64_t>(value.integer));
        case ValueKind::real: return 9;
        case ValueKind::array:
        case ValueKind::map: return value.text.size();
    }
    return 0;
}

ValueWalk::ValueWalk(const AttributeValue& list) : elements_(list_of(list)), map_(list.kind == ValueKind::map) {}

bool ValueWalk::next() {
    while (elements_.next()) {
        if (elements_.field() != 1) continue;
        element_ = {};
        std::string_view value = elements_.bytes();
        if (map_) {
            ProtoReader fields(value);
            value = {};
            while (fields.next()) {
                if (fields.field() == 1)
                    element_.key = fields.bytes();
                else if (fields.field() == 2)
                    value = fields.bytes();
            }
        }
        element_.value = value_of(value);
        return true;
    }
    return false;
}

void append_json(JsonWriter& json, const AttributeValue& value) {
    append_json_at(json, value, 0, {});
}

std::string to_json(const AttributeValue& value) {
    JsonWriter json;
    append_json(json, value);
    return json.take();
}

void append_text(std::string& out, const AttributeValue& value) {
    append_text(out, value, {});
}

void append_text(std::string& out, const AttributeValue& value, const BytesFilter& filter) {
    switch (value.kind) {
        case ValueKind::none: break;
        case ValueKind::text: out += value.text; break;
        case ValueKind::boolean: out += value.boolean ? "true" : "false"; break;
        case ValueKind::integer: out += std::to_string(value.integer); break;
        case ValueKind::real: append_double(out, value.real); break;
        case ValueKind::bytes: out += base64_of(value.text, filter); break;
        case ValueKind::array:
        case ValueKind::map: {
            JsonWriter json;
            append_json_at(json, value, 0, filter);
            out += json.take();
            break;
        }
    }
}

}  // namespace belfry::codec
