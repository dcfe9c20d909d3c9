#pragma once

#include "datapath/store_component.h"
#include "forward/label_table.h"

namespace belfry::datapath {

// `forward/series` marks the data directory of an agent without stores. It holds the series that WAL records of earlier
// releases refer to: a record of codec/standalone_samples.h, followed by its CRC-32C.

[[nodiscard]] bool is_agent_directory(FileSystem& files, const Layout& data);
/// Writes that file if it is missing, from the metric store if there is one. The stores are not opened again.
[[nodiscard]] Status prepare_agent_directory(const Environment& with,
                                             queue::Queue& wal,
                                             const store::MetricStoreConfig& config);
/// Reads the file on first use. Any thread.
[[nodiscard]] forward::SeriesNames saved_series_names(FileSystem& files, const Layout& data);

}  // namespace belfry::datapath
