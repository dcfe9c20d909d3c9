#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The text with `[token]` in place of URL and form parameters such as `key`, `code` and `jsessionid`, if it has
/// any. These names are too common for the rules of spans and logs. JSON stays valid.
[[nodiscard]] std::optional<std::string> redact_secret_parameters(std::string_view text);

}  // namespace belfry::capture
