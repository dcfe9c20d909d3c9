#pragma once

#include "resource/documents.h"
#include "resource/service.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::resource {

/// Null if there is none.
[[nodiscard]] const Kind* find_kind(const Kinds& kinds, std::string_view name);

/// For each referenced name of one kind, a resource that refers to it: "alarm 'CPU'".
using Referrers = std::map<std::string, std::string>;
[[nodiscard]] Status check_unused(const Referrers& referrers, const std::string& name);

/// The references between the resources of one tenant. `kinds` outlives this.
struct References {
    const Kinds& kinds;
    Lookup lookup;
    std::string tenant;
    bool keeps_unknown_ids = false;  // `with_names` otherwise drops them

    /// Checks that the named resources exist, and returns the edits that substitute their IDs where the kind stores IDs.
    [[nodiscard]] FieldEdits resolve(const Kind& kind, const JsonView& spec, std::vector<FieldError>& errors) const;
    /// Substitutes names for stored IDs.
    [[nodiscard]] JsonView with_names(const Kind& kind, const JsonView& fields) const;
    [[nodiscard]] Result<Referrers> referrers(const Kind& target) const;
};

}  // namespace belfry::resource
