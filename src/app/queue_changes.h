#pragma once

#include "catalog/changes.h"
#include "queue/queue.h"
#include "raft/leadership.h"

namespace belfry::app {

/// Definitions go into topic `definitions` of the queue.
class QueueChanges final : public catalog::ChangeLog {
  public:
    /// Both outlive this.
    QueueChanges(queue::Queue& queue, const cluster::Leadership& leadership) : queue_(queue), leadership_(leadership) {}
    [[nodiscard]] Result<uint64_t> submit(std::string record) override {
        queue::Append append;
        append.topic = static_cast<uint32_t>(queue::Topic::definitions);
        append.payload = std::move(record);
        append.admission = queue::Admission::metadata;
        append.expected_epoch = leadership_.fence();
        return TRY(queue_.append(std::move(append))).wait();
    }

  private:
    queue::Queue& queue_;
    const cluster::Leadership& leadership_;
};

}  // namespace belfry::app
