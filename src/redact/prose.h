#pragma once

#include "redact/fields.h"
#include "redact/lexer.h"

namespace belfry::redact {

inline constexpr size_t LONG_SECRET_BYTES_MIN = 12;

/// Whether an unquoted name and the colon after it are part of a message, as in "failed to read secret: permission
/// denied", and not a field. `value` is where the value would begin, and `is_enclosed` whether it has quotes or braces.
[[nodiscard]] bool is_prose(const Lexer& lexer, const FoundName& name, size_t value, bool is_enclosed);

/// Whether the word at `at` has a digit or a symbol, or is too long for a word. Words shorter than `bytes_min` never qualify.
[[nodiscard]] bool looks_like_secret(const Lexer& lexer, size_t at, size_t bytes_min = 5);

/// Whether a scheme such as `Bearer` is at `at`, and a word that looks like a secret follows it.
[[nodiscard]] bool has_credentials(const Lexer& lexer, size_t at);

/// Whether the word is a scheme of HTTP authentication, such as `Bearer`.
[[nodiscard]] bool is_authentication_scheme(std::string_view word);

}  // namespace belfry::redact
