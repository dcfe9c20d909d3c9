#pragma once

#include "redact/byte_classes.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::redact {

inline constexpr int ENCODING_LAYERS_MAX = 3;  // a URL in a parameter of a URL in a parameter of a URL

/// Whether `decode_escapes` may change the text.
[[nodiscard]] inline bool has_escapes(std::string_view text, ByteClasses classes) {
    return (classes.may_have(ByteClasses::PERCENT_OR_DOLLAR) && text.find('%') != text.npos) ||
           (classes.may_have(ByteClasses::BACKSLASH) && text.find("\\u00") != text.npos);
}

/// Decodes one layer of percent-encoding and of JSON's `\u00XX`.
[[nodiscard]] std::string decode_escapes(std::string_view text);

/// Returns the redacted text if it contains a secret.
using Redact = std::function<std::optional<std::string>(std::string_view text)>;

/// Applies `redact` to the decoded form of each word or URL parameter that contains percent-encoding (up to three layers), a `+`
/// for a space, or JSON's `\u00XX`. The text around a secret keeps its encoding.
[[nodiscard]] std::optional<std::string> redact_encoded(std::string_view text, const Redact& redact);

}  // namespace belfry::redact
