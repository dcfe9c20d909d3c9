#pragma once

#include "datapath/blobs.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"
#include "queue/queue.h"

#include <array>
#include <memory>

namespace belfry::trend {
class TrendRunner;
}

namespace belfry::datapath {

/// A WAL and everything that stores telemetry from it: the series dictionary, the writers, the four stores and the span metrics.
/// It keeps all its files below `Environment::data` and opens no port, so a process can have several.
class DataPath {
  public:
    /// Starts the consumers, which replay the WAL. The selectors of the rules in `metric_store` are parsed.
    [[nodiscard]] static Result<std::unique_ptr<DataPath>> open(const Environment& with,
                                                                std::unique_ptr<queue::Queue> wal,
                                                                store::MetricStoreConfig metric_store);
    /// Calls `stop`.
    ~DataPath();
    DataPath(const DataPath&) = delete;
    DataPath& operator=(const DataPath&) = delete;

    [[nodiscard]] queue::Queue& wal() { return *wal_; }
    [[nodiscard]] Metrics& metrics() { return metrics_; }
    [[nodiscard]] Traces& traces() { return traces_; }
    [[nodiscard]] Logs& logs() { return logs_; }
    [[nodiscard]] Blobs& blobs() { return blobs_; }
    [[nodiscard]] const std::array<StoreComponent*, 4>& stores() const { return stores_; }
    /// False with `forward.only`. Only the WAL and the writers can be used then.
    [[nodiscard]] bool has_stores() const { return has_stores_; }
    [[nodiscard]] int64_t span_metrics_written_ms() const;

    /// Once the stores have replayed the WAL. Writes may follow.
    void start();
    void add_status(api::StatusFacts& out) const;
    /// Before a deletion of samples: a replay would otherwise write the span metrics and log counts again after it.
    void settle_derived_metrics(int64_t timeout_ms);
    /// Of the stores and the span metrics. Without `with_head`, it has only what is in files. Any thread.
    [[nodiscard]] Status snapshot(const Layout& target, bool with_head);
    /// Flushes the stores and closes the WAL. No thread may be maintaining a store.
    void stop();

  private:
    DataPath(const Environment& with, std::unique_ptr<queue::Queue> wal, store::MetricStoreConfig metric_store);
    [[nodiscard]] Status open_span_metrics(const Environment& with);

    const std::unique_ptr<queue::Queue> wal_;
    Metrics metrics_;
    Traces traces_;
    Logs logs_;
    Blobs blobs_;
    const std::array<StoreComponent*, 4> stores_ = {&metrics_, &traces_, &logs_, &blobs_};
    std::unique_ptr<trend::TrendRunner> span_metrics_;
    bool has_stores_ = true;
    bool is_started_ = false;
    bool is_stopped_ = false;
};

}  // namespace belfry::datapath
