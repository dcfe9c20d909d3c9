#pragma once

#include "app/component.h"
#include "app/notified_stage.h"
#include "consumer/topic_consumer.h"
#include "notify/store.h"
#include "queue/queue.h"

#include <memory>

namespace belfry::app {

/// In a cluster every node keeps what the leader's notifier has sent and is to send, so that the next leader goes on with
/// it. On a single node the notifier writes its store itself, and this does nothing.
class NotifyStoreComponent final : public Component {
  public:
    NotifyStoreComponent(Shared& shared, queue::Queue& wal) : shared_(shared), wal_(wal) {}

    /// Null on a single node.
    [[nodiscard]] const std::shared_ptr<notify::Store>& store() const { return store_; }
    /// Through the log to every node; returns when this one has it.
    [[nodiscard]] Status write(const notify::StoreBatch& batch);

    [[nodiscard]] Status open() override;
    [[nodiscard]] std::vector<TopicReader> readers() override;
    void every_minute() override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    /// Moves the end of the topic up to the store's offset, which is ahead after a restore into a new WAL.
    [[nodiscard]] Status skip_applied_offsets(int64_t next_id);

    Shared& shared_;
    queue::Queue& wal_;
    uint32_t topic_ = 0;
    std::shared_ptr<notify::Store> store_;
    std::unique_ptr<queue::Consumer> place_;
    std::unique_ptr<NotifiedStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
};

}  // namespace belfry::app
