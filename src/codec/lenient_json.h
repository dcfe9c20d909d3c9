#pragma once

#include "base/json.h"
#include "base/result.h"

#include <string_view>

namespace belfry::codec {

/// Parses telemetry, where one bad value must not cost the whole document. If the text is not valid JSON, its values are
/// repaired: invalid UTF-8 and unpaired surrogates become U+FFFD, control characters and unknown escapes in strings are
/// taken literally, and NaN, Infinity and numbers beyond a double become strings. Broken structure remains `invalid`.
[[nodiscard]] Result<JsonView> parse_lenient_json(std::string_view text);

}  // namespace belfry::codec
