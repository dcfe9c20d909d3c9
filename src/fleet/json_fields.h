#pragma once

#include "base/json.h"
#include "resource/field.h"

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace belfry::fleet {

// Checked fields of a JSON request. A missing or null field has its fallback; an error names the field.

inline constexpr size_t NAME_BYTES_MAX = 200;

/// `known` lists every field that the object may have.
[[nodiscard]] Result<JsonView> parse_object(std::string_view body, std::initializer_list<std::string_view> known);
/// The same for a resource, which may also have the `id` and `status` that a client has read.
[[nodiscard]] Result<JsonView> parse_resource(std::string_view body, const std::vector<resource::Field>& fields);
/// One line of text.
[[nodiscard]] Result<std::string> line_field(const JsonView& object, std::string_view name, size_t bytes_max);
/// The required field `name`.
[[nodiscard]] Result<std::string> name_field(const JsonView& object);
[[nodiscard]] Result<bool> flag_field(const JsonView& object, std::string_view name, bool fallback);

struct NumberRule {
    int64_t fallback = 0;
    int64_t min = 0;
    int64_t max = 0;
};
[[nodiscard]] Result<int64_t> number_field(const JsonView& object, std::string_view name, const NumberRule& rule);

/// At most `bytes_max` bytes, cut between characters.
[[nodiscard]] std::string shortened(std::string_view text, size_t bytes_max);

}  // namespace belfry::fleet
