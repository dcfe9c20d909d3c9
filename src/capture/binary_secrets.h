#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Whether the text begins like MessagePack, CBOR, BSON or a pickle.
[[nodiscard]] bool begins_like_binary(std::string_view text);

/// Replaces binary values that contain a secret or its name, because their formats do not show where the secret ends. These are
/// a text that `begins_like_binary`, and the hexadecimal values that parsers write after `\x` or `$binary`. `has_secret`
/// examines decoded bytes. Nothing if the text has no such value.
[[nodiscard]] std::optional<std::string> redact_binary_secrets(std::string_view text,
                                                               const std::function<bool(std::string_view)>& has_secret);

}  // namespace belfry::capture
