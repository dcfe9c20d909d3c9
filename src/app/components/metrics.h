#pragma once

#include "app/component.h"
#include "app/components/log.h"
#include "app/components/store_runner.h"
#include "consumer/metric_stage.h"
#include "consumer/topic_consumer.h"
#include "ingest/metric/writer.h"
#include "ingest/metric_sink.h"
#include "store/metric/metric_store.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::app {

/// Samples: the one way into their topic, and the store that is made of it.
class MetricComponent final : public Component {
  public:
    MetricComponent(Shared& shared, LogComponent& log) : shared_(shared), log_(log) {}

    [[nodiscard]] store::MetricStore& store() { return *store_; }
    [[nodiscard]] ingest::MetricWriter& writer() { return *writer_; }
    [[nodiscard]] const ingest::Dictionary& dictionary() const { return *dictionary_; }
    using PassOn = std::function<Result<ingest::WriteOutcome>(const ingest::WireBatch&, std::string_view receiver)>;
    /// Where samples of this node's own go while another one leads. Before anything is started.
    void pass_on_by(PassOn pass_on) { pass_on_ = std::move(pass_on); }
    /// Takes the batches of one receiver; its id must be a string literal.
    [[nodiscard]] ingest::MetricSink sink(std::string_view receiver);
    /// Before reading: waits, for a short time at most, until the store has applied what was acknowledged.
    void settle() { consumer_->settle(SETTLE_MS, stage_.get()); }
    /// Waits, longer, until the store has applied everything below `offset`: for the names of new series.
    void wait_applied(uint64_t offset) { (void)consumer_->wait_applied(offset, APPLY_MS, stage_.get()); }
    void catch_up() { (void)consumer_->catch_up(APPLY_MS, stage_.get()); }
    /// Returns when no query sees the samples any more.
    [[nodiscard]] Status erase(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range);

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    void start() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_}}; }
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    static constexpr int64_t SETTLE_MS = 1'000;
    static constexpr int64_t APPLY_MS = 10'000;

    /// Series that another leader has named.
    void learn(const model::MetricBatch& batch);
    void add_limits(api::StatusFacts& out, const store::MetricStoreStatus& status) const;

    Shared& shared_;
    LogComponent& log_;
    std::unique_ptr<store::MetricStore> store_;
    std::unique_ptr<consumer::MetricStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::unique_ptr<ingest::Dictionary> dictionary_;
    std::unique_ptr<ingest::MetricWriter> writer_;
    PassOn pass_on_;
    std::optional<StoreRunner> runner_;
};

}  // namespace belfry::app
