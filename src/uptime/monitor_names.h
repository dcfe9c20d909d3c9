#pragma once

#include "catalog/catalog.h"
#include "resource/service.h"

#include <string>
#include <string_view>

namespace belfry::uptime {

/// A name becomes a label, so it must not change when the secrets of a URL in it are masked.
[[nodiscard]] std::string masked_monitor_name(std::string_view name);

/// Renames the stored monitors whose name has the secrets of a URL, and updates the resources that refer to them. Only on
/// the leader.
[[nodiscard]] Status mask_stored_monitor_names(const resource::Service& resources, const catalog::Snapshot& catalog);

}  // namespace belfry::uptime
