#pragma once

#include "resource/kind.h"

#include <vector>

namespace belfry::resource {

/// The fields of a stored resource, including its secrets.
[[nodiscard]] JsonView fields_of(const Kind& kind, const catalog::Document& document);
[[nodiscard]] JsonView mask_secrets(const Kind& kind, const JsonView& fields, bool is_writer);
/// Replaces each SECRET_MASK in `draft.spec` with the stored value. Reports every one that must be entered.
void restore_secrets(const Kind& kind, Draft& draft, std::vector<FieldError>& errors);
/// For hooks that restore secrets themselves.
[[nodiscard]] Error missing_secret(std::string_view field);

}  // namespace belfry::resource
