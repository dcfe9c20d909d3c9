#pragma once

#include "insight/findings.h"
#include "insight/report.h"

#include <optional>

namespace belfry::insight {

/// The likely causes of a symptom in `scope`, or of anything without one. It reads no data.
[[nodiscard]] Report rank(const Findings& findings, const std::optional<model::EntityRef>& scope);

}  // namespace belfry::insight
