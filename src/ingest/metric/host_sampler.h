#pragma once

#include "ingest/metric/wire_batch.h"

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <unordered_map>

namespace belfry::ingest {

/// Selects current host metrics (`node_*`) from batches that a full disk has rejected, so that host alarms keep working.
/// A retry selects nothing again. Any thread.
class HostSampler {
  public:
    static constexpr int64_t INTERVAL_MS = 25'000;  // per series; admits every sample of a 30 s interval despite jitter
    static constexpr int64_t AGE_MS_MAX = 300'000;  // alarms do not look further back for a current value
    static constexpr size_t SERIES_MAX = 500'000;   // about 20 MB

    /// The result borrows from `rejected`.
    [[nodiscard]] WireBatch select(const WireBatch& rejected, int64_t now_ms);

  private:
    std::mutex mutex_;                                   // guards what follows
    std::unordered_map<uint64_t, int64_t> selected_ms_;  // by series hash: the timestamp of its last selected sample
    int64_t pruned_ms_ = 0;
};

}  // namespace belfry::ingest
