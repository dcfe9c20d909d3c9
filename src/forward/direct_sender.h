#pragma once

#include "forward/sender.h"
#include "model/labels.h"
#include "model/sample.h"

#include <mutex>
#include <span>

namespace belfry::forward {

/// Sends current samples to a Belfry server from memory, bypassing the WAL and its backlog. It does not retry, because the next
/// samples follow within seconds. Any thread.
class DirectSender {
  public:
    struct Row {
        model::LabelsView labels;
        model::Sample sample;
    };

    DirectSender(DestinationConfig config, model::Labels external, Clock& clock, const MakePost& make_post);

    /// Blocks for a few seconds at most. True if the server has accepted the samples.
    [[nodiscard]] bool send(std::span<const Row> rows);

  private:
    const DestinationConfig config_;
    const model::Labels external_;
    std::mutex mutex_;  // one request at a time on the connection
    Sender sender_;
};

}  // namespace belfry::forward
