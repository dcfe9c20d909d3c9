#pragma once

#include "api/belfry/status_sources.h"
#include "queue/queue.h"

namespace belfry::datapath {

/// Whether a write has waited so long for the disk that clients have given up.
[[nodiscard]] bool is_stalled(const queue::QueueStatus& journal);
/// Reports a stall and failing commits as errors. `title`: "write-ahead log".
void add_write_problems(const queue::QueueStatus& journal, std::string_view title, api::StatusFacts& out);

/// Adds the WAL and its consumers to the status page.
void add_wal_status(const queue::Queue& wal, api::StatusFacts& out);

}  // namespace belfry::datapath
