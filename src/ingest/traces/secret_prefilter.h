#pragma once

#include <string_view>

namespace belfry::ingest {

/// A single fast pass that rules out most texts: if it returns false, the `card` and `token` rules of `SpanRules` find
/// nothing in the text, plain or encoded, and it is not the name of a secret.
[[nodiscard]] bool may_contain_secret(std::string_view text);

}  // namespace belfry::ingest
