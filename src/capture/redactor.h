#pragma once

#include "base/result.h"
#include "redact/byte_classes.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace belfry::redact {
class Names;
class Scanner;
}  // namespace belfry::redact

namespace belfry::capture {

/// Adds the user's names to the built-in ones, for all captured data of this process. Call it before capture starts.
[[nodiscard]] Status set_secret_names(std::span<const std::string> names);
[[nodiscard]] const redact::Names& secret_names();

/// Replaces credentials with `[token]` and payment card numbers with `[card]`, using the rules for spans and logs.
/// JSON stays valid JSON. Immutable; any thread. The first one compiles the patterns.
class Redactor {
  public:
    enum class Extent : uint8_t {
        whole,
        truncated,  // the text may end in the middle of a secret
    };

    Redactor();

    /// The redacted text if it contains a secret. `text` must be valid UTF-8.
    [[nodiscard]] std::optional<std::string> find_and_redact(std::string_view text, Extent extent) const {
        return find_and_redact(text, extent, redact::ByteClasses::of(text));
    }
    [[nodiscard]] std::optional<std::string> find_and_redact(std::string_view text,
                                                             Extent extent,
                                                             redact::ByteClasses classes) const;
    /// Whether an SQL literal hides a secret behind backslash escapes or hexadecimal digits, or in binary data.
    [[nodiscard]] bool has_encoded_secret(std::string_view literal) const;
    /// Any bytes as valid UTF-8 without secrets.
    [[nodiscard]] std::string redact(std::string_view bytes, Extent extent = Extent::whole) const;

  private:
    const redact::Scanner* scanner_;  // shared by all redactors
};

/// Whether the text ends with a marker that parsers append on truncation.
[[nodiscard]] bool has_truncation_marker(std::string_view text);

/// The bytes with each run of invalid UTF-8 replaced by U+FFFD.
[[nodiscard]] std::string to_valid_utf8(std::string_view bytes);

}  // namespace belfry::capture
