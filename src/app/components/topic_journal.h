#pragma once

#include "app/component.h"
#include "app/periodic.h"
#include "cluster/membership/topic_members.h"
#include "queue/queue.h"

#include <memory>
#include <optional>

namespace belfry::app {

/// The log of users' topics, which is their store. It is apart from Belfry's own, so that they never make metrics wait.
class TopicJournalComponent final : public Component {
  public:
    explicit TopicJournalComponent(Shared& shared) : shared_(shared) {}

    [[nodiscard]] queue::Queue& queue() { return *queue_; }

    [[nodiscard]] Status open() override;
    /// Starts retention: the broker says by now what it needs.
    [[nodiscard]] Status listen() override;
    void start() override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    /// The bridges' offsets must not be ahead of the stores.
    [[nodiscard]] bool is_copied_first() const override { return true; }
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    Shared& shared_;
    std::unique_ptr<queue::Queue> queue_;
    std::optional<cluster::TopicMembers> members_;  // in a cluster
    std::optional<Periodic> work_;
    std::atomic<bool> stopping_{false};
    std::optional<Periodic> reclaimer_;
};

}  // namespace belfry::app
