#pragma once

#include "redact/names.h"

#include <string_view>

namespace belfry::redact {

/// Whether the value of a secret name is redacted. For a row with the flag CREDENTIAL, it must not be a flag, a placeholder, source
/// code or an ID. `value` may have its quotes.
[[nodiscard]] bool is_credential(std::string_view name, NameMatch match, std::string_view value);

}  // namespace belfry::redact
