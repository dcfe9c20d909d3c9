#pragma once

#include "base/json.h"
#include "base/url_secrets.h"

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::resource {

/// Replaces a secret in responses. A client that sends it back keeps the stored value.
inline constexpr std::string_view SECRET_MASK = "***";

enum class Type : uint8_t {
    string,
    integer,
    number,
    boolean,
    duration,   // milliseconds; input may also be "5m"
    timestamp,  // Unix milliseconds; input may also be RFC 3339
    strings,    // a list of strings
    labels,     // a map of strings
    object,
    list,
};

/// One field of a kind. It drives validation, exports, the JSON Schema and audit records. All views are of literals.
struct Field {
    std::string_view name;
    Type type = Type::string;
    std::string_view help;
    /// The default as JSON: `60000`, `"\"http\""`. Exports omit it, and empty values of fields that have no default.
    std::string_view fallback = {};
    bool required = false;
    std::optional<double> min = {};  // of a number, or of the size of a string, list or map
    std::optional<double> max = {};
    std::vector<std::string_view> choices = {};  // input may be in any letter case
    bool secret = false;                         // a top-level string, or the values of a top-level map
    std::string_view secret_prefix = {};  // of the keys with secret values, in a top-level map that is not `secret`
    std::optional<UrlSecrets> url = {};   // a top-level string that is an outgoing URL, or the path of one
    /// A secret must be entered again when one of these fields changes, or gains an element. "a.b" is a key of the map `a`.
    std::vector<std::string_view> sent_to = {};
    std::string_view reference = {};  // the kind that this top-level string or list names, in the same tenant
    bool stores_id = false;           // hooks and documents have the referenced IDs instead of the names
    std::vector<Field> fields = {};   // of an object, or of a list's objects; empty: any are accepted
};

struct FieldError {
    std::string field;  // a path: "matchers[0].op"
    std::string message;
};

/// Validates `object`, and returns it with defaults added and values in canonical form. Drops the `ignored` keys.
[[nodiscard]] JsonView check_fields(const std::vector<Field>& fields,
                                    const JsonView& object,
                                    std::vector<FieldError>& errors,
                                    const std::vector<std::string_view>& ignored = {});
/// The first key that is not `name`, one of `fields`, or a field of responses that clients send back.
[[nodiscard]] std::optional<std::string> unknown_field(const JsonView& object,
                                                       const std::vector<Field>& fields,
                                                       std::initializer_list<std::string_view> read_only);
/// Whether exports omit this value.
[[nodiscard]] bool is_default(const Field& field, const JsonView& value);

/// Pairs of a field name and its JSON. Empty JSON removes the field.
using FieldEdits = std::vector<std::pair<std::string, std::string>>;
[[nodiscard]] JsonView with_fields(const JsonView& object, const FieldEdits& edits);
/// The same as text, which saves parsing it.
[[nodiscard]] std::string json_with_fields(const JsonView& object, const FieldEdits& edits);
[[nodiscard]] std::string json_string(std::string_view text);
/// For JSON that this program wrote. Null if it is invalid.
[[nodiscard]] JsonView json_view(std::string_view json);

}  // namespace belfry::resource
