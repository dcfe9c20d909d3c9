#include "capture/protocol/bson.h"

#include "base/hex.h"
#include "capture/protocol/row_text.h"

#include <bit>

// https://bsonspec.org/spec.html

namespace belfry::capture {
namespace {

enum class BsonType : uint8_t {
    float64 = 1,
    string = 2,
    document = 3,
    array = 4,
    binary = 5,
    undefined = 6,
    object_id = 7,
    boolean = 8,
    date = 9,
    null = 10,
    regex = 11,
    code = 13,
    symbol = 14,
    code_with_scope = 15,
    int32 = 16,
    timestamp = 17,
    int64 = 18,
    decimal128 = 19,
    max_key = 127,
    min_key = 255,
};

constexpr int BSON_DEPTH_MAX = 32;

std::string_view take_bson_value(FieldReader& in, BsonType type) {
    switch (type) {
        case BsonType::undefined:
        case BsonType::null:
        case BsonType::max_key:
        case BsonType::min_key: return {};
        case BsonType::boolean: return in.bytes(1);
        case BsonType::int32: return in.bytes(4);
        case BsonType::float64:
        case BsonType::date:
        case BsonType::timestamp:
        case BsonType::int64: return in.bytes(8);
        case BsonType::object_id: return in.bytes(12);
        case BsonType::decimal128: return in.bytes(16);
        case BsonType::string:
        case BsonType::code:
        case BsonType::symbol: {
            const std::string_view text = in.bytes(in.le(4) - 1);
            in.u8();
            return text;
        }
        case BsonType::binary: {
            const uint64_t size = in.le(4);
            in.u8();  // subtype
            return in.bytes(size);
        }
        case BsonType::regex: {
            const std::string_view pattern = in.c_string();
            in.c_string();  // options
            return pattern;
        }
        case BsonType::document:
        case BsonType::array:
        case BsonType::code_with_scope: return take_bson_document(in);
    }
    in.fail();
    return {};
}

bool has_elements(const BsonElement& element) {
    const auto type = static_cast<BsonType>(element.type);
    return type == BsonType::document || type == BsonType::array;
}

/// Whether it contains a field path of an aggregation expression, such as `"$password"`, or JavaScript that names one.
bool refers_to_secret(const BsonElement& parent, int depth = 0) {
    if (parent.name == "$where" || parent.name == "$function" || static_cast<BsonType>(parent.type) == BsonType::code)
        if (contains_secret_name(parent.value)) return true;
    if (static_cast<BsonType>(parent.type) == BsonType::string)
        return parent.value.starts_with('$') && is_secret_path(parent.value.substr(1));
    if (!has_elements(parent) || depth > BSON_DEPTH_MAX) return false;
    FieldReader elements(parent.value);
    while (const auto element = take_bson_element(elements))
        if (refers_to_secret(*element, depth + 1)) return true;
    return false;
}

}  // namespace

double BsonElement::number() const {
    const auto kind = static_cast<BsonType>(type);
    if (truncated) return 0;
    if (kind == BsonType::float64) return std::bit_cast<double>(FieldReader(value).le(8));
    const bool integer = kind == BsonType::int32 || kind == BsonType::int64 || kind == BsonType::boolean;
    return integer ? static_cast<double>(FieldReader(value).signed_le(value.size())) : 0;
}

std::string_view take_bson_document(FieldReader& in) {
    const uint64_t size = in.le(4);
    if (size < 5) in.fail();
    return in.bytes(size - 4);
}

std::optional<BsonElement> take_bson_element(FieldReader& elements) {
    const uint8_t type = elements.u8();
    if (type == 0) return std::nullopt;
    const std::string_view name = elements.c_string();
    if (!elements.ok()) return std::nullopt;
    const std::string_view value = take_bson_value(elements, static_cast<BsonType>(type));
    return BsonElement{type, name, value, !elements.ok()};
}

BsonJson::BsonJson(Options options) : options_(options) {
    json_.begin_object();
}

void BsonJson::add_sequence(std::string_view name, std::string_view documents) {
    if (options_.omit_documents) return;
    truncated_ = truncated_ || name.size() >= room();
    if (truncated_) return;
    json_.key(name).begin_array();
    for (FieldReader in(documents); !in.rest().empty() && !truncated_;) {
        truncated_ = room() == 0;
        if (truncated_) break;
        const BsonElement document{static_cast<uint8_t>(BsonType::document), "", take_bson_document(in)};
        hides_values_ = options_.redact && refers_to_secret(document);
        write_value(document, 1);
    }
    json_.end_array();
}

std::string BsonJson::finish(bool truncated) {
    if (truncated || truncated_) json_.field("$truncated", true);
    return json_.end_object().take();
}

void BsonJson::write_elements(std::string_view elements, bool is_array, int depth) {
    FieldReader in(elements);
    while (!truncated_) {
        const std::optional<BsonElement> element = take_bson_element(in);
        if (!element) break;
        if (options_.omit_documents && has_elements(*element) && !is_array && !element->name.starts_with("write"))
            continue;
        truncated_ = element->name.size() >= room() || depth > BSON_DEPTH_MAX;
        if (truncated_) break;
        if (!is_array) json_.key(element->name);
        if (depth == 0) hides_values_ = options_.redact && refers_to_secret(*element);
        if ((hides_values_ && !has_elements(*element)) || is_secret(element->name)) {
            has_secrets_ = true;
            has_secret_expression_ |= hides_values_;
            json_.string(REDACTED_VALUE);
        } else {
            write_value(*element, depth);
        }
    }
    truncated_ = truncated_ || !in.ok();
}

void BsonJson::write_value(const BsonElement& element, int depth) {
    const auto wrap = [&](std::string_view key, std::string_view text) {
        json_.begin_object().field(key, limit_text(text, room(), element.truncated)).end_object();
    };
    FieldReader in(element.value);
    switch (static_cast<BsonType>(element.type)) {
        case BsonType::document:
            json_.begin_object();
            write_elements(element.value, false, depth + 1);
            json_.end_object();
            return;
        case BsonType::array:
            json_.begin_array();
            write_elements(element.value, true, depth + 1);
            json_.end_array();
            return;
        case BsonType::string:
        case BsonType::code:
        case BsonType::symbol: json_.string(limit_text(element.value, room(), element.truncated)); return;
        case BsonType::float64: json_.number(element.number()); return;
        case BsonType::boolean: json_.boolean(in.u8() != 0); return;
        case BsonType::int32:
        case BsonType::int64:
            json_.integer(in.signed_le(static_cast<BsonType>(element.type) == BsonType::int32 ? 4 : 8));
            return;
        case BsonType::date: json_.begin_object().field("$date", in.signed_le(8)).end_object(); return;
        case BsonType::timestamp: json_.begin_object().field("$timestamp", in.le(8) >> 32).end_object(); return;
        case BsonType::object_id: return wrap("$oid", hex_encode(element.value));
        case BsonType::decimal128: return wrap("$decimal128", hex_encode(element.value));
        case BsonType::binary: return wrap("$binary", hex_encode(element.value.substr(0, room())));
        case BsonType::regex: return wrap("$regex", element.value);
        default: json_.null();
    }
}

bool BsonJson::is_secret(std::string_view name) const {
    if (!options_.redact) return false;
    if (options_.authentication && (name == "payload" || name == "key" || name == "nonce")) return true;
    if (options_.hide_errors && (name == "errmsg" || name == "values")) return true;
    if (options_.hide_results && name == "firstBatch") return true;
    if (name == "consideredValue" || name == "consideredValues") return true;  // a validation error quotes any field
    return name == "speculativeAuthenticate" || is_secret_path(name);
}

size_t BsonJson::room() const {
    return options_.limit - std::min(options_.limit, json_.text().size());
}

}  // namespace belfry::capture
