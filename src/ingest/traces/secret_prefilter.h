#pragma once

#include "ingest/traces/byte_classes.h"

#include <string_view>

namespace belfry::ingest {

/// A fast test that rules out most texts: if it returns false, the `card` and `token` rules of `SpanRules` find
/// nothing in the text, plain or encoded, and it is not the name of a secret.
[[nodiscard]] bool may_contain_secret(std::string_view text, ByteClasses classes);
[[nodiscard]] inline bool may_contain_secret(std::string_view text) {
    return may_contain_secret(text, ByteClasses::of(text));
}

}  // namespace belfry::ingest
