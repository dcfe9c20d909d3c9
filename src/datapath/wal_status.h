#pragma once

#include "api/belfry/status_sources.h"
#include "queue/queue.h"

namespace belfry::datapath {

/// Adds the WAL and its consumers to the status page.
void add_wal_status(const queue::Queue& wal, api::StatusFacts& out);

}  // namespace belfry::datapath
