#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Replaces credentials with `[token]` and payment card numbers with `[card]`, using the rules for spans and logs.
/// JSON stays valid JSON. Immutable; any thread. Construction compiles the patterns, which takes milliseconds.
class Redactor {
  public:
    enum class Extent : uint8_t {
        whole,
        truncated,  // the text may end in the middle of a secret
    };

    Redactor();
    ~Redactor();
    Redactor(const Redactor&) = delete;
    Redactor& operator=(const Redactor&) = delete;

    /// The redacted text if it contains a secret. `text` must be valid UTF-8.
    [[nodiscard]] std::optional<std::string> find_and_redact(std::string_view text, Extent extent) const;
    /// Any bytes as valid UTF-8 without secrets.
    [[nodiscard]] std::string redact(std::string_view bytes, Extent extent = Extent::whole) const;

  private:
    struct Rules;
    class JsonPass;
    std::unique_ptr<const Rules> rules_;
};

/// The bytes with each run of invalid UTF-8 replaced by U+FFFD.
[[nodiscard]] std::string to_valid_utf8(std::string_view bytes);

}  // namespace belfry::capture
