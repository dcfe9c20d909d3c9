#pragma once

#include "resource/kind.h"

namespace belfry::pixie {

/// A script that defines an export endpoint can contain its credentials, so the field `script` is then a secret.
[[nodiscard]] JsonView mask_script(const JsonView& fields, bool is_writer);
[[nodiscard]] Status restore_script(resource::Draft& draft);

}  // namespace belfry::pixie
