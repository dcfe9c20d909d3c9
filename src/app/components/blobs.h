#pragma once

#include "app/component.h"
#include "app/components/log.h"
#include "app/components/store_runner.h"
#include "app/components/traces.h"
#include "consumer/blob_stage.h"
#include "consumer/topic_consumer.h"
#include "ingest/haystack/blob_writer.h"
#include "store/blob/blob_store.h"

#include <memory>
#include <optional>

namespace belfry::app {

/// Bodies of requests and responses beside spans: their store, and the routes that take and give them.
class BlobComponent final : public Component {
  public:
    BlobComponent(Shared& shared, LogComponent& log, TraceComponent& traces)
        : shared_(shared), log_(log), traces_(traces), config_(shared.config.blob_store) {}

    [[nodiscard]] store::StoreStatus store_status() const { return store_->store_status(); }
    [[nodiscard]] const ingest::haystack::BlobWriter& writer() const { return *writer_; }

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    [[nodiscard]] Status listen() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_}}; }
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    Shared& shared_;
    LogComponent& log_;
    TraceComponent& traces_;
    const store::BlobStoreConfig config_;
    ingest::ReceiverStats* stats_ = nullptr;
    std::unique_ptr<ingest::haystack::BlobWriter> writer_;
    std::unique_ptr<store::BlobStore> store_;
    std::unique_ptr<consumer::BlobStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::optional<StoreRunner> runner_;
};

}  // namespace belfry::app
