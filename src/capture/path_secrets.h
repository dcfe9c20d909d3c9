#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The text with `[token]` in place of the secret segments of its URLs and absolute paths, if it has any. A segment is
/// secret if it is long and random, or if it is not a word and follows one such as `reset`. JSON stays valid.
[[nodiscard]] std::optional<std::string> redact_path_secrets(std::string_view text);

/// Whether the whole text is one random token, by the rule for path segments.
[[nodiscard]] bool is_bare_token(std::string_view text);

}  // namespace belfry::capture
