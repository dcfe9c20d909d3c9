#pragma once

#include "app/backup/snapshots.h"
#include "app/components/shards.h"
#include "base/event_flag.h"

#include <optional>

namespace belfry::app {

/// In sharded mode, the leader backs up everything that is not in the shards to their bucket.
class ShardBackupComponent final : public Component {
  public:
    ShardBackupComponent(Shared& shared, const ShardComponent& shards, Snapshots& snapshots)
        : shared_(shared), node_(shards.node()), snapshots_(snapshots) {}

    [[nodiscard]] Status open() override { return {}; }
    void start() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    void tick();
    [[nodiscard]] Status back_up_if_due();

    Shared& shared_;
    const shard::ShardNode* const node_;  // null without shards
    Snapshots& snapshots_;
    std::optional<EventFlag> aborted_;
    std::optional<Periodic> thread_;
};

}  // namespace belfry::app
