#pragma once

#include "events/event_log.h"

#include <array>
#include <cstdint>
#include <unordered_map>
#include <vector>

namespace belfry::events {

/// A read-through cache of the IDs in the event log, for a source that repeats its events after a restart or failover.
/// One thread at a time.
class StoredIds {
  public:
    /// Events with the same ID are at most `spread_ms` apart. `logs` outlives this.
    StoredIds(const query::LogSource& logs, int64_t spread_ms) : logs_(logs), spread_ms_(spread_ms) {}

    /// Leaves the first event of each ID that is not stored, oldest first. `context` has the internal tenant.
    [[nodiscard]] Status remove_stored(query::Context& context, std::vector<Event>& events);
    void add(const Event& event);
    void expire(int64_t now_ms);

  private:
    const query::LogSource& logs_;
    const int64_t spread_ms_;
    std::unordered_map<uint64_t, int64_t> times_ms_;  // by the hash of the ID
    /// The cache is complete from these times on: for changes, and for Kubernetes events.
    std::array<int64_t, 2> loaded_from_ms_{INT64_MAX, INT64_MAX};
};

}  // namespace belfry::events
