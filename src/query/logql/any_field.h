#pragma once

#include "query/logql/pipeline.h"

namespace belfry::logql {

/// A Belfry extension: `| __any__ =~ "(?is).*timeout.*"` tests everything that the UI displays of a line. That is its
/// text, also with JSON escapes and terminal colors resolved, the values of its stream labels, and its structured
/// metadata as `name=value`. A positive matcher needs one of them to match, a negative matcher none.
inline constexpr std::string_view ANY_FIELD_LABEL = "__any__";

/// `matcher` outlives the step.
[[nodiscard]] StepPtr any_field_step(const model::Matcher& matcher);

}  // namespace belfry::logql
