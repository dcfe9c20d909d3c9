#pragma once

#include "base/result.h"
#include "codec/otlp_value.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::ingest::otlp {

// What metrics need of messages that every signal shares. Values are read only for a new series.
//
//   KeyValue, AnyValue    codec/otlp_value.h
//   Resource              1 attributes*
//   InstrumentationScope  1 name   2 version   3 attributes*

struct KeyValue {
    std::string_view key;
    std::string_view value;  // an encoded AnyValue; "" when there is none
};
[[nodiscard]] Result<KeyValue> read_key_value(std::string_view message);

/// Appends the value as text: strings as they are, numbers and booleans in their shortest form, bytes in base64, arrays
/// and maps as JSON. Bytes pass through `filter` first.
[[nodiscard]] Status append_value(std::string& out, std::string_view any_value, const codec::BytesFilter& filter = {});

}  // namespace belfry::ingest::otlp
