#pragma once

#include "app/component.h"
#include "app/components/metrics.h"
#include "app/components/store_runner.h"
#include "app/periodic.h"
#include "consumer/log_stage.h"
#include "consumer/topic_consumer.h"
#include "ingest/logs/writer.h"
#include "query/log_store_source.h"
#include "store/log/log_store.h"

#include <memory>
#include <optional>

namespace belfry::loki {
class Tails;
}

namespace belfry::app {

/// Lines of logs: the store that is made of their topic.
class LinesComponent final : public Component {
  public:
    LinesComponent(Shared& shared, LogComponent& log, MetricComponent& metrics);
    ~LinesComponent() override;

    [[nodiscard]] store::StoreStatus store_status() const { return store_->store_status(); }
    [[nodiscard]] const query::LogSource& source() const { return *source_; }
    /// Writes lines to the log.
    [[nodiscard]] ingest::LogWriter& writer() { return *writer_; }
    /// Gives new lines to clients that follow them.
    [[nodiscard]] loki::Tails& tails() { return *tails_; }
    /// Removes lines; returns when no query sees them any more.
    [[nodiscard]] Status erase(std::string_view tenant, const codec::LogDeletion& deletion);

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    void start() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_}}; }
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    Shared& shared_;
    LogComponent& log_;
    ingest::LineCounts counts_;
    std::unique_ptr<ingest::LogWriter> writer_;
    std::unique_ptr<store::LogStore> store_;
    std::unique_ptr<query::LogStoreSource> source_;
    std::unique_ptr<loki::Tails> tails_;
    std::unique_ptr<consumer::LogStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::optional<StoreRunner> runner_;
    std::optional<Periodic> counting_;
};

}  // namespace belfry::app
