#pragma once

#include "redact/names.h"

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace belfry::redact {

/// What is known about a text.
enum class Syntax : uint8_t {
    any,
    truncated,   // it may end in the middle of a value
    json_pairs,  // it is JSON, whose members and strings the caller redacts; only name-value pairs remain
};

struct FoundName {
    size_t begin = 0;
    size_t end = 0;
    NameMatch match = {};
    bool is_parameter = false;  // it matches as a parameter of a URL or a form
};

/// The name that contains `text[at]`. It has no match if it is no secret there, or if a parser has redacted its value.
[[nodiscard]] FoundName name_around(std::string_view text, size_t at, const Names& names, bool captured);

/// Replaces the values that belong to `names`, which are in the order of the text. The bytes around each name determine its
/// syntax: an assignment, a header, YAML, XML, a command option, a list, a name-value pair, a multipart form or PHP's
/// serialization. Nothing if no value changes.
[[nodiscard]] std::optional<std::string> redact_named_values(std::string_view text,
                                                             std::span<const FoundName> names,
                                                             Syntax syntax,
                                                             bool captured);

}  // namespace belfry::redact
