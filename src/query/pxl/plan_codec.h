#pragma once

#include "query/pxl/plan_split.h"

#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace belfry::pxl {

// Fragments on their way to other nodes. Tables, columns and functions are written by name, so that nodes of different
// versions either agree or report what is missing. The format is in docs/internals/fleet.md.

[[nodiscard]] std::string encode_fragments(std::span<const Fragment> fragments);

/// Returns the source for one scan of a table; null if there is no such table. Scans are decoded in a fixed order.
using FindSource = std::function<std::shared_ptr<const TableSource>(std::string_view name)>;

/// Checks every index and type, so that the fragments are safe to run.
[[nodiscard]] Result<std::vector<Fragment>> decode_fragments(std::string_view bytes, const FindSource& find);

}  // namespace belfry::pxl
