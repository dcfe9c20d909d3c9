#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/periodic.h"
#include "datapath/data_path.h"

#include <list>
#include <memory>
#include <optional>

namespace belfry::shard {
class ShardNode;
}

namespace belfry::app {

/// Sharded mode, if it is configured, and the threads that it needs.
class ShardComponent final : public Component {
  public:
    ShardComponent(Shared& shared, datapath::DataPath& local, CatalogComponent& catalog);
    ~ShardComponent() override;
    ShardComponent(const ShardComponent&) = delete;
    ShardComponent& operator=(const ShardComponent&) = delete;

    /// Null without shards.
    [[nodiscard]] const shard::ShardNode* node() const { return node_.get(); }
    [[nodiscard]] shard::ShardNode* node() { return node_.get(); }

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override;
    void lead() override { every_second(); }
    void every_second() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    Shared& shared_;
    datapath::DataPath& local_;
    CatalogComponent& catalog_;
    std::unique_ptr<shard::ShardNode> node_;  // null without shards
    std::optional<Periodic> topic_check_;
    std::list<Periodic> threads_;
};

}  // namespace belfry::app
