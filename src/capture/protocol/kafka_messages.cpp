#include "capture/protocol/kafka_messages.h"

#include "base/base64.h"
#include "base/json.h"
#include "capture/protocol/kafka_schemas.h"
#include "capture/protocol/row_text.h"
#include "table/kafka_api_names.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr int32_t KAFKA_NEVER = INT32_MAX;
/// By API key. Of the later APIs, only those are decoded that have always been flexible.
constexpr int32_t KAFKA_FIRST_FLEXIBLE_VERSIONS[] = {9, 12, 6, 9, 4,           2, 6, 3, 8, 6, 3, 6, 4,
                                                     4, 4,  5, 3, KAFKA_NEVER, 3, 5, 4, 2, 2, 4, 3, 3,
                                                     3, 1,  3, 2, 2,           2, 4, 2, 2, 2, 2, 2};
constexpr int32_t KAFKA_API_KEY_MAX = 100;  // Kafka 4.1 has keys up to 92 and versions up to 18
constexpr int32_t KAFKA_VERSION_MAX = 24;
constexpr int32_t KAFKA_API_VERSIONS = 18;
/// The JSON ends at the first field after this size. Scripts parse it, so the configured body limit does not apply.
constexpr size_t KAFKA_JSON_BYTES_MAX = 8 << 10;
constexpr size_t KAFKA_STRING_BYTES_MAX = 256;

/// As Kafka's tools print a topic ID.
constexpr Base64Encoding KAFKA_UUID_ENCODING{.url = true, .padded = false};

/// Writes the fields of a schema as JSON, as far as the message was captured.
class KafkaDecoder {
  public:
    KafkaDecoder(KafkaApi api, FieldReader in) : api_(api), flexible_(api.is_flexible()), in_(in) {}

    KafkaBody decode(const std::vector<KafkaField>& fields, bool header_has_tags) {
        if (api_.version > kafka_schema(api_.key).version_max) return {"{}"};
        if (header_has_tags) skip_tagged_fields();
        json_.begin_object();
        read_fields(fields, true);
        if (!in_.ok() || !has_room()) json_.field("truncated", true);
        body_.is_complete = in_.ok();
        body_.json = json_.end_object().take();
        return std::move(body_);
    }

  private:
    using Type = KafkaField::Type;

    /// The fields beyond the limit are still searched for errors.
    [[nodiscard]] bool has_room() const { return json_.text().size() <= KAFKA_JSON_BYTES_MAX; }

    void read_fields(const std::vector<KafkaField>& fields, bool visible) {
        for (const KafkaField& field : fields) {
            if (api_.version < field.version_min || api_.version > field.version_max) continue;
            if (in_.ok()) read_field(field, visible && !field.name.empty() && has_room());
        }
    }

    void read_field(const KafkaField& field, bool visible) {
        switch (field.type) {
            case Type::int8:
            case Type::int16:
            case Type::int32:
            case Type::int64: {
                const int64_t value = in_.signed_be(size_t{1} << static_cast<int>(field.type));
                if (visible && in_.ok()) json_.field(field.name, value);
                if (in_.ok()) note_outcome(field.name, value);
                return;
            }
            case Type::string:
            case Type::uuid: {
                const bool uuid = field.type == Type::uuid;
                const std::string_view value = in_.bytes(uuid ? 16 : read_length(2));
                if (visible && in_.ok())
                    json_.field(field.name, uuid ? encode_base64(value, KAFKA_UUID_ENCODING)
                                                 : limit_text(value, KAFKA_STRING_BYTES_MAX));
                return;
            }
            case Type::bytes:
            case Type::records:
            case Type::int32_array: {
                const uint64_t size = read_length(4);
                if (visible && in_.ok()) json_.key(field.name).begin_object().field("size", size).end_object();
                in_.bytes(field.type == Type::int32_array ? 4 * size : size);
                return;
            }
            case Type::struct_array: return read_structs(field, visible);
        }
    }

    void read_structs(const KafkaField& field, bool visible) {
        if (visible) json_.key(field.name).begin_array();
        for (uint64_t left = read_length(4); left > 0 && in_.ok(); --left) {
            const bool is_written = visible && has_room();
            if (is_written) json_.begin_object();
            read_fields(field.fields, is_written);
            skip_tagged_fields();
            if (is_written) json_.end_object();
        }
        if (visible) json_.end_array();
    }

    void note_outcome(std::string_view name, int64_t value) {
        // NONE, COORDINATOR_LOAD_IN_PROGRESS, REBALANCE_IN_PROGRESS, CONCURRENT_TRANSACTIONS and MEMBER_ID_REQUIRED.
        // Like the errors of version negotiation, healthy clients get them routinely.
        constexpr int64_t regular_codes[] = {0, 14, 27, 51, 79};
        if (name == "acks" && value == 0) body_.expects_response = false;
        if (name == "error_code" && std::ranges::count(regular_codes, value) == 0 && api_.key != KAFKA_API_VERSIONS)
            body_.failed = true;
    }

    /// Null counts as empty.
    uint64_t read_length(size_t classic_bytes) {
        if (flexible_) return std::max<uint64_t>(read_varint(), 1) - 1;
        return static_cast<uint64_t>(std::max<int64_t>(in_.signed_be(classic_bytes), 0));
    }

    uint64_t read_varint() {
        uint64_t value = 0;
        for (int shift = 0; shift < 35; shift += 7) {
            const uint8_t byte = in_.u8();
            value |= uint64_t{byte & 0x7fU} << shift;
            if (byte < 0x80) return value;
        }
        in_.fail();
        return 0;
    }

    void skip_tagged_fields() {
        for (uint64_t left = flexible_ ? read_varint() : 0; left > 0 && in_.ok(); --left) {
            read_varint();
            in_.bytes(read_varint());
        }
    }

    KafkaApi api_;
    bool flexible_;
    FieldReader in_;
    JsonWriter json_;
    KafkaBody body_;
};

}  // namespace

bool KafkaApi::is_plausible() const {
    return key >= 0 && key <= KAFKA_API_KEY_MAX && version >= 0 && version <= KAFKA_VERSION_MAX;
}

std::string_view KafkaApi::name() const {
    return key < std::ssize(table::KAFKA_API_NAMES) ? table::KAFKA_API_NAMES[key] : OTHER_OPERATION;
}

bool KafkaApi::is_flexible() const {
    return key >= std::ssize(KAFKA_FIRST_FLEXIBLE_VERSIONS) || version >= KAFKA_FIRST_FLEXIBLE_VERSIONS[key];
}

KafkaBody read_kafka_request(KafkaApi api, FieldReader in) {
    return KafkaDecoder(api, in).decode(kafka_schema(api.key).request, true);
}

KafkaBody read_kafka_response(KafkaApi api, FieldReader in) {
    // A client must be able to read this header before it knows the broker's versions.
    return KafkaDecoder(api, in).decode(kafka_schema(api.key).response, api.key != KAFKA_API_VERSIONS);
}

}  // namespace belfry::capture
