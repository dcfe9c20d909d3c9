#pragma once

#include "forward/uplink/uplink.h"
#include "ingest/agent/sender.h"

namespace belfry::ingest::agent {

/// Sends measurements to a Belfry server through an uplink with a spool in memory.
class MemoryUplink final : public MeasurementSender {
  public:
    /// `config.url` is the server's base URL.
    [[nodiscard]] static Result<std::unique_ptr<MemoryUplink>> open(const SenderConfig& config, Clock& clock);

    void add(Measurements measurements) override;
    void stop() override;
    /// `waiting` counts records, and `dropped` is known only after `stop`.
    [[nodiscard]] Totals totals() const override;
    [[nodiscard]] forward::DestinationStatus status() const override { return uplink_->status().front(); }

  private:
    MemoryUplink(const Clock& clock, uint64_t bytes_max) : spool_(clock, bytes_max) {}

    forward::MemorySpool spool_;
    const forward::SeriesNames names_ = {};  // unused, because each record defines its series
    std::string name_;
    std::atomic<uint64_t> added_ = 0;
    std::atomic<bool> is_stopped_ = false;
    std::unique_ptr<forward::Uplink> uplink_;
};

}  // namespace belfry::ingest::agent
