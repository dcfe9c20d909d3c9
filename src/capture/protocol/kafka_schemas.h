#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace belfry::capture {

struct KafkaField {
    enum class Type : uint8_t { int8, int16, int32, int64, string, uuid, bytes, records, int32_array, struct_array };

    std::string_view name;  // empty if the field is skipped
    Type type = Type::int32;
    int32_t version_min = 0;
    int32_t version_max = INT32_MAX;
    std::vector<KafkaField> fields;  // of each element of a `struct_array`
};

/// The leading fields of an API's messages.
struct KafkaSchema {
    int32_t version_max = -1;  // later versions are not decoded
    std::vector<KafkaField> request;
    std::vector<KafkaField> response;
};

/// Has no version for an API whose fields are not decoded.
[[nodiscard]] const KafkaSchema& kafka_schema(int32_t api_key);

}  // namespace belfry::capture
