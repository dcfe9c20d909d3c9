#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The text with `[token]` in place of secret path segments and of URL and form parameters such as `key`, `code` and
/// `jsessionid`, if it has any. These names are too common for the rules of spans and logs. JSON stays valid.
[[nodiscard]] std::optional<std::string> redact_url_secrets(std::string_view text);

}  // namespace belfry::capture
