#pragma once

#include "api/belfry/slo/slo.h"
#include "catalog/alarm_definition.h"

#include <array>

namespace belfry::api {

/// The multi-window burn-rate alarms of an SLO: fast, then slow. Their IDs derive from that of the SLO's `document`.
[[nodiscard]] std::array<catalog::AlarmDefinition, 2> burn_rate_alarms(const Slo& slo,
                                                                       const catalog::Document& document);

}  // namespace belfry::api
