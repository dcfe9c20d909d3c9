#pragma once

#include "events/event.h"
#include "ingest/kubernetes/list_watch.h"

#include <functional>
#include <vector>

// Maps Kubernetes events and workload revisions, as `read_state` reads them, to Belfry's events. Each function compares
// two snapshots of an informer. IDs depend only on the objects, so every leader derives the same ones.

namespace belfry::ingest::kubernetes {

/// A recurring event keeps its ID for this long. So do the warnings of one workload or node with the same reason.
inline constexpr int64_t EVENT_REPEAT_MS = 600'000;

/// By object_key; nullptr if the object is unknown.
using ObjectLookup = std::function<std::shared_ptr<const Object>(Kind, const std::string& key)>;

struct SnapshotChange {
    const Objects& before;
    const Objects& after;
    int64_t now_ms = 0;
};

/// An event of the kind `kubernetes` for each new or updated one, and a `warning` for each that indicates a fault.
[[nodiscard]] std::vector<events::Event> map_events(const SnapshotChange& change, const ObjectLookup& find);
/// The rollouts and rollbacks among ReplicaSets or ControllerRevisions. A workload's first revision is neither.
[[nodiscard]] std::vector<events::Event> map_rollouts(const SnapshotChange& change);

}  // namespace belfry::ingest::kubernetes
