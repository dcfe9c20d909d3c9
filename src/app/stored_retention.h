#pragma once

#include "base/file.h"
#include "config/load.h"
#include "datapath/layout.h"

#include <string_view>

namespace belfry::app {

/// The source of the keys that `settle_retention` restores.
inline constexpr std::string_view STORED_RETENTION_SOURCE = "data directory";

/// Saves the settings that keep more data than their defaults, and restores those that this configuration leaves out. So a start
/// without the configuration file deletes nothing. Call it before `Diagnostics::begin_run`.
[[nodiscard]] Status settle_retention(config::Loaded& loaded, FileSystem& files, const datapath::Layout& data);

}  // namespace belfry::app
