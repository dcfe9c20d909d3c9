#pragma once

#include "trend/row_table.h"
#include "trend/sender.h"

#include <cstdint>
#include <span>

namespace belfry::trend {

/// Schedules a sample of `belfry_service_info` for each live sender: in the next write if the sender is new or was silent,
/// and otherwise at the end of the minute. `table` is of the info family.
void report_senders(RowTable& table, std::span<const Sender> senders, int64_t time_ms, int64_t interval_ms);

}  // namespace belfry::trend
