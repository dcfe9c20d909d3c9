#pragma once

#include "fleet/gauges.h"
#include "ingest/metric_sink.h"

#include <cstdint>

namespace belfry::app {

/// Writes gauges as samples, and ends the series that have disappeared with a staleness marker. One thread at a time.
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
