#pragma once

#include "app/component.h"
#include "app/queue_changes.h"
#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "catalog/sessions.h"
#include "consumer/catalog_stage.h"
#include "consumer/topic_consumer.h"
#include "queue/queue.h"

#include <memory>

namespace belfry::resource {
class Service;
}

namespace belfry::app {

/// Definitions, keys and users: their topic, and the catalog that is made of it.
class CatalogComponent final : public Component {
  public:
    CatalogComponent(Shared& shared, queue::Queue& wal) : shared_(shared), wal_(wal) {}

    [[nodiscard]] catalog::Catalog& catalog() { return *catalog_; }
    [[nodiscard]] catalog::Sessions& sessions() { return *sessions_; }
    [[nodiscard]] catalog::Changes& changes() { return *changes_; }
    /// Components add their kinds while they open.
    [[nodiscard]] resource::Service& resources() { return *resources_; }
    /// Somebody elsewhere could prove who he is.
    [[nodiscard]] bool has_keys() const;

    [[nodiscard]] Status open() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_}}; }
    void add_status(api::StatusFacts& out) const override;
    void every_minute() override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    Shared& shared_;
    queue::Queue& wal_;
    std::unique_ptr<catalog::Catalog> catalog_;
    std::unique_ptr<catalog::Sessions> sessions_;
    std::unique_ptr<consumer::CatalogStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::unique_ptr<QueueChanges> change_log_;
    std::unique_ptr<catalog::Changes> changes_;
    std::shared_ptr<resource::Service> resources_;  // shared_ptr accepts an incomplete type
};

}  // namespace belfry::app
