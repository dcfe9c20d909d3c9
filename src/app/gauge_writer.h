#pragma once

#include "fleet/gauges.h"
#include "ingest/metric_sink.h"

#include <cstdint>

namespace belfry::app {

using GaugeValues = std::map<std::string, double>;  // by encoded labels

/// A sample of each current series, and a staleness marker for each previous one that has disappeared. The batch points into
/// the arguments.
[[nodiscard]] ingest::WireBatch gauge_batch(const std::string& tenant,
                                            const GaugeValues& current,
                                            const GaugeValues& previous,
                                            int64_t now_ms);

/// Writes the gauges of all tenants, and remembers which series exist. One thread at a time.
class GaugeWriter {
  public:
    explicit GaugeWriter(ingest::MetricSink sink) : sink_(std::move(sink)) {}

    /// Continues with the other tenants after an error.
    [[nodiscard]] Status write(fleet::Gauges gauges, int64_t now_ms);

  private:
    const ingest::MetricSink sink_;
    fleet::Gauges written_;
};

}  // namespace belfry::app
