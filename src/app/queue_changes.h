#pragma once

#include "catalog/changes.h"
#include "queue/queue.h"
#include "raft/leadership.h"

#include <functional>

namespace belfry::app {

/// Definitions go into topic `definitions` of the queue.
class QueueChanges final : public catalog::ChangeLog {
  public:
    /// Both outlive this.
    QueueChanges(queue::Queue& queue, const cluster::Leadership& leadership, std::function<Status()> check_peers = {})
        : queue_(queue), leadership_(leadership), check_peers_(std::move(check_peers)) {}
    [[nodiscard]] Status check_batch_support() const override { return check_peers_ ? check_peers_() : Status(); }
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
    const std::function<Status()> check_peers_;
};

}  // namespace belfry::app
