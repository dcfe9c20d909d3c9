#pragma once

#include "base/json.h"
#include "base/result.h"
#include "codec/protobuf.h"
#include "model/span.h"

#include <functional>
#include <string>
#include <string_view>

namespace belfry::codec {

// Attributes and their values, as all signals of OpenTelemetry's protocol have them, by field number:
//
//   KeyValue        1 key   2 value (AnyValue)
//   AnyValue        1 string   2 bool   3 int (int64)   4 double   5 array   6 kvlist   7 bytes
//   ArrayValue      1 values* (AnyValue)
//   KeyValueList    1 values* (KeyValue)
//
// Of a field that comes twice the last one counts.

inline constexpr int VALUE_DEPTH_MAX = 32;  // of arrays in maps in arrays

/// An encoded KeyValue or AnyValue, checked to its innermost part; what is read refers to it. Unknown kinds are `none`.
[[nodiscard]] Status read_attribute(std::string_view key_value, model::Attribute& out);
[[nodiscard]] Status read_value(std::string_view any_value, model::AttributeValue& out);
/// The same for bytes that came through one of the two before: only the outermost part is looked at.
[[nodiscard]] model::AttributeValue value_of(std::string_view any_value);

/// Appends an AnyValue.
void write_value(const model::AttributeValue& value, std::string& out);
/// How many bytes that appends.
[[nodiscard]] uint64_t value_size(const model::AttributeValue& value);

/// Walks the elements of an array or map; of other kinds there are none.
///
///     ValueWalk walk(attribute.value);
///     while (walk.next())
///         use(walk.element().key, walk.element().value);  // an array's elements have no keys
class ValueWalk {
  public:
    explicit ValueWalk(const model::AttributeValue& list);
    [[nodiscard]] bool next();
    [[nodiscard]] const model::Attribute& element() const { return element_; }

  private:
    ProtoReader elements_;
    const bool map_;
    model::Attribute element_;
};

/// Arrays and maps as such, bytes in base64, `none` as null.
void append_json(JsonWriter& json, const model::AttributeValue& value);
[[nodiscard]] std::string to_json(const model::AttributeValue& value);

/// As people read it: text as it is, numbers and booleans in their shortest form, the others as in JSON.
void append_text(std::string& out, const model::AttributeValue& value);
/// The same, but bytes at any depth pass through `filter` before they are encoded in base64.
using BytesFilter = std::function<std::string(std::string_view)>;
void append_text(std::string& out, const model::AttributeValue& value, const BytesFilter& filter);

}  // namespace belfry::codec
