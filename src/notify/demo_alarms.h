#pragma once

#include "catalog/catalog.h"
#include "model/alarm.h"

#include <string_view>

namespace belfry::notify {

/// The demo's own receiver, which is this server. Demo alarms notify no other.
inline constexpr std::string_view DEMO_RECEIVER_ID = "de300000-0000-4000-8000-000000000001";

/// Always false unless the demo is loaded, so that real data with the label demo="true" still notifies.
[[nodiscard]] bool is_demo_alarm(const catalog::Catalog& catalog, const model::Alarm& alarm);

}  // namespace belfry::notify
