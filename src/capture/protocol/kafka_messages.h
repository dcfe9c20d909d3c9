#pragma once

#include "capture/protocol/field_reader.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

struct KafkaApi {
    int32_t key = 0;
    int32_t version = 0;

    [[nodiscard]] bool is_plausible() const;
    /// "Produce"; static text.
    [[nodiscard]] std::string_view name() const;
    /// Whether this version has compact lengths and tagged fields.
    [[nodiscard]] bool is_flexible() const;
};

struct KafkaBody {
    std::string json;  // "{}" if the API's fields are not decoded
    bool failed = false;
    bool is_complete = false;      // no error code can have been missed
    bool expects_response = true;  // false for Produce with acks=0
};

/// `in` stands after the client ID.
[[nodiscard]] KafkaBody read_kafka_request(KafkaApi api, FieldReader in);
/// `in` stands after the correlation ID.
[[nodiscard]] KafkaBody read_kafka_response(KafkaApi api, FieldReader in);

}  // namespace belfry::capture
