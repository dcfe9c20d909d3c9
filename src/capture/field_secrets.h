#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Whether the name is a secret that the rules for spans and logs may not know: `cardCvv`, `user.jwt`, a plural such as `api_keys`,
/// or a member such as `secrets.stripe` and `token%5B0%5D`. All encodings of captured bodies share this definition.
[[nodiscard]] bool is_secret_field(std::string_view name);
/// The end of `text` that can be a field's name.
[[nodiscard]] std::string_view trailing_field_name(std::string_view text);

/// Redacts the values of secret fields in multipart forms, XML, YAML and source text such as GraphQL.
[[nodiscard]] std::optional<std::string> redact_secret_fields(
    std::string_view text, const std::function<bool(std::string_view name)>& is_secret);

}  // namespace belfry::capture
