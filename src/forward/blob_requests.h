#pragma once

#include "forward/destination_config.h"
#include "forward/outgoing.h"

#include <cstdint>

namespace belfry::forward {

/// Makes one request of each blob in topic `spans`: a Blob message (ingest/haystack/blob_decode.h).
class BlobRequestBuilder final : public Outgoing {
  public:
    explicit BlobRequestBuilder(const DestinationConfig& config) : config_(config) {}

    [[nodiscard]] queue::Topic topic() const override { return queue::Topic::spans; }
    [[nodiscard]] bool add(const queue::Record& record, const Emit& emit) override;
    [[nodiscard]] bool flush(const Emit& /*emit*/) override { return true; }
    [[nodiscard]] bool empty() const override { return true; }
    void take_left_out(const LeftOut& tell) override;

  private:
    const DestinationConfig& config_;  // outlives this
    uint64_t damaged_ = 0;
};

}  // namespace belfry::forward
