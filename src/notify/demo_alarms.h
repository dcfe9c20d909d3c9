#pragma once

#include "catalog/catalog.h"
#include "model/alarm.h"

#include <string_view>

namespace belfry::notify {

/// The demo's own receiver, which is this server. Demo alarms notify no other.
inline constexpr std::string_view DEMO_RECEIVER_ID = "de300000-0000-4000-8000-000000000001";

/// Whether the alarm is about the demo's data. Always false unless the demo is loaded. An aggregate may have dropped the
/// environment, so the demo's names also count, unless the alarm is older than the demo or has another environment.
[[nodiscard]] bool is_demo_alarm(const catalog::Catalog& catalog, const model::Alarm& alarm);

}  // namespace belfry::notify
