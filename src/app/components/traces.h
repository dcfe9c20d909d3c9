#pragma once

#include "app/component.h"
#include "app/components/log.h"
#include "app/components/store_runner.h"
#include "consumer/topic_consumer.h"
#include "consumer/trace_stage.h"
#include "ingest/traces/writer.h"
#include "query/trace_store_source.h"
#include "store/trace/trace_store.h"

#include <memory>
#include <optional>

namespace belfry::app {

/// Spans: the store that is made of their topic.
class TraceComponent final : public Component {
  public:
    TraceComponent(Shared& shared, LogComponent& log) : shared_(shared), log_(log) {}

    [[nodiscard]] const query::TraceSource& source() const { return *source_; }
    [[nodiscard]] store::StoreStatus store_status() const { return store_->store_status(); }

    /// Writes spans to the log.
    [[nodiscard]] ingest::SpanWriter& writer() { return *writer_; }
    /// The one way of spans into the log, for all protocols.
    [[nodiscard]] ingest::SpanSink sink() {
        return
            [this](std::string_view tenant, std::string message) { return writer_->write(tenant, std::move(message)); };
    }
    /// Removes all spans whose resource has the attribute; returns when no query sees them any more.
    [[nodiscard]] Status erase(std::string_view tenant, const codec::SpanDeletion& deletion);

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_}}; }
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    Shared& shared_;
    LogComponent& log_;
    std::unique_ptr<ingest::SpanWriter> writer_;
    std::unique_ptr<store::TraceStore> store_;
    std::unique_ptr<query::TraceStoreSource> source_;
    std::unique_ptr<consumer::TraceStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::optional<StoreRunner> runner_;
};

}  // namespace belfry::app
