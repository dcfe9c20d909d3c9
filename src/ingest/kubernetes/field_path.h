#pragma once

#include "base/json.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest::kubernetes {

/// Reads fields of an API object by path:
///
///     state.waiting.reason                   relative to `element`
///     /spec.nodeName                         relative to `root`
///     status.conditions[type=Ready].status   the first array element that matches; `@` is the name of `element`
struct FieldReader {
    const JsonView& root;
    const JsonView& element;

    /// A null view if the field is missing.
    [[nodiscard]] JsonView at(std::string_view path) const;
    /// A string, number or boolean as text. "spec.hostNetwork|false" has a default.
    [[nodiscard]] std::string text(std::string_view path) const;
};

/// A Kubernetes quantity: "250m", "1.5Gi", "12e6".
[[nodiscard]] std::optional<double> parse_quantity(std::string_view text);

/// Removes the text up to the first `separator` from `rest`, and returns it.
[[nodiscard]] std::string_view take_until(std::string_view& rest, char separator);

}  // namespace belfry::ingest::kubernetes
