#pragma once

#include "base/result.h"
#include "model/matcher.h"

#include <functional>

namespace belfry::api {

/// Whether a selector matches any series or stream in the deletion's time range.
using SelectorProbe = std::function<Result<bool>(const model::Matchers&)>;

/// A matcher such as `env!="prod"` accepts a missing label, so with a misspelled name or value it spares nothing. Rejects a
/// selector that has only such matchers, or one of them that excludes none of the selected data.
[[nodiscard]] Status check_deletion_selector(const model::Matchers& selector, const SelectorProbe& matches_any);

}  // namespace belfry::api
