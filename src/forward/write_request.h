#pragma once

#include "forward/destination_config.h"
#include "forward/label_table.h"
#include "forward/outgoing.h"
#include "model/metric_batch.h"

#include <cstdint>
#include <string>

namespace belfry::forward {

/// Makes prometheus.WriteRequest messages (remote write 1.0) of topic `metrics`.
class WriteRequestBuilder final : public Outgoing {
  public:
    /// All outlive this.
    WriteRequestBuilder(const DestinationConfig& config,
                        model::Labels external,
                        const SeriesNames& names,
                        uint64_t labels_bytes_max)
        : config_(config), labels_(config, std::move(external), names, labels_bytes_max) {}

    [[nodiscard]] queue::Topic topic() const override { return queue::Topic::metrics; }
    [[nodiscard]] bool add(const queue::Record& record, const Emit& emit) override;
    [[nodiscard]] bool flush(const Emit& emit) override;
    [[nodiscard]] bool empty() const override { return message_.empty(); }
    void take_left_out(const LeftOut& tell) override;

  private:
    /// `next_offset` is that of the record behind the batch.
    [[nodiscard]] bool add(const model::MetricBatch& batch, uint64_t next_offset, const Emit& emit);
    [[nodiscard]] bool add_exemplars(const model::MetricBatch& batch, uint64_t next_offset, const Emit& emit);
    [[nodiscard]] bool add_metadata(const model::MetricBatch& batch, const Emit& emit);

    const DestinationConfig& config_;  // outlives this
    LabelTable labels_;
    model::MetricBatch decoded_;
    std::string message_;
    uint64_t samples_ = 0;
    std::string series_;
    uint64_t unknown_series_ = 0;
    uint64_t histograms_off_ = 0;  // send_native_histograms is off
};

}  // namespace belfry::forward
