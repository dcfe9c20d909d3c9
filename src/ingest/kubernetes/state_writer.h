#pragma once

#include "ingest/kubernetes/list_watch.h"
#include "ingest/kubernetes/state_table.h"
#include "ingest/metric_sink.h"

#include <functional>
#include <map>
#include <set>
#include <string>

namespace belfry::ingest::kubernetes {

/// Writes the state of objects as samples, with staleness markers for series that have ended. It skips the objects
/// that a kube-state-metrics of the same cluster reports. One thread at a time.
class StateWriter {
  public:
    /// Visits the stored series of a metric that are not stale: those with an `instance` label, or those without.
    using LiveSeries = std::function<Status(
        std::string_view metric, bool has_instance, const std::function<void(model::LabelsView)>& visit)>;

    /// An exporter has this long to report a new object. After that, the object is outside its namespaces or shard.
    static constexpr int64_t EXPORTER_DELAY_MS = 120'000;

    StateWriter(MetricSink sink, LiveSeries live) : sink_(std::move(sink)), live_(std::move(live)) {}

    /// The objects come from `read_state`. The series of a kind that is not in the map stay as they are.
    [[nodiscard]] Status write(std::map<Kind, Objects> objects, int64_t now_ms);

  private:
    class Batches;
    struct Written {
        Objects objects;
        bool is_complete = false;        // no other series of this kind are live in the store
        std::set<std::string> exported;  // by object_key
    };

    [[nodiscard]] Status find_exporters(const Objects& pods);
    [[nodiscard]] Status find_exported(const StateKind& kind);
    [[nodiscard]] Status write_kind(const StateKind& kind, Objects objects, int64_t now_ms);
    [[nodiscard]] Status end_stored_series(const StateKind& kind, const Objects& objects, Batches& out) const;

    const MetricSink sink_;
    const LiveSeries live_;
    std::set<std::string> exporters_;
    std::map<Kind, Written> written_;
};

}  // namespace belfry::ingest::kubernetes
