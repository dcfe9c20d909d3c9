#pragma once

#include "datapath/store_component.h"
#include "ingest/metric/host_sampler.h"
#include "ingest/metric/writer.h"
#include "ingest/metric_sink.h"
#include "store/metric/metric_store.h"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace belfry::ingest {
class LineSecrets;
}

namespace belfry::datapath {

/// Samples: the series dictionary, the writer of their topic and their store.
class Metrics final : public StoreComponent {
  public:
    /// The selectors of the rules in `config` are parsed.
    Metrics(const Environment& with, queue::Queue& queue, store::MetricStoreConfig config);

    [[nodiscard]] store::MetricStore& store() { return *store_; }
    /// Does not redact exemplars. Data from outside goes through `write` or a `sink`.
    [[nodiscard]] ingest::MetricWriter& writer() { return *writer_; }
    [[nodiscard]] const ingest::Dictionary& dictionary() const { return *dictionary_; }
    /// Redacts exemplars and writes the batch on this node, or to the shards.
    [[nodiscard]] Result<ingest::WriteOutcome> write(const ingest::WireBatch& batch, std::string_view receiver);
    /// Takes the batches of one receiver; its ID must be a string literal.
    [[nodiscard]] ingest::MetricSink sink(std::string_view receiver);
    using Forward = std::function<Result<ingest::WriteOutcome>(const ingest::WireBatch&, std::string_view receiver)>;
    /// Where the sinks send samples while another node leads. Before the first sample.
    void set_forward(Forward forward) { forward_ = std::move(forward); }
    /// Writes to this cluster's WAL, whichever node leads and despite a redirect. Does not redact exemplars.
    [[nodiscard]] Result<ingest::WriteOutcome> write_replicated(const ingest::WireBatch& batch,
                                                                std::string_view receiver);
    /// The leader's part of `write_replicated`.
    [[nodiscard]] Result<ingest::WriteOutcome> write_as_leader(const ingest::WireBatch& batch,
                                                               std::string_view receiver);
    struct Redirect {
        Forward write;
        /// Also deletes through `writer`, and returns that record's offset.
        std::function<Result<uint64_t>(const model::MetricDeletion&)> erase;
        Forward write_as_leader;
    };
    /// Sends samples to the shards instead. Before the first sample.
    void redirect(Redirect to) { redirect_ = std::move(to); }
    /// Before the first call of `erase`.
    void before_erase(std::function<void()> prepare) { before_erase_ = std::move(prepare); }
    /// Gives the dictionary every series of the store. After the replay, and before the first sample.
    void seed_dictionary();

    /// Waits, longer than `settle`, until the store has applied everything below `offset`: for the names of new series.
    void wait_applied(uint64_t offset) { (void)topic_consumer().wait_applied(offset, APPLY_MS); }
    void catch_up() { (void)topic_consumer().catch_up(APPLY_MS); }
    /// Returns when no query sees the samples any more.
    [[nodiscard]] Status erase(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range);

    [[nodiscard]] Status open_writer() override;
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override;
    void add_status(api::StatusFacts& out) const override;

  private:
    static constexpr int64_t APPLY_MS = 10'000;

    [[nodiscard]] Result<store::Store*> open_store(const std::string& directory) override;
    void after_maintenance() override;
    /// If a full disk rejects the batch, its current host metrics are stored anyway. The sender still has to retry all of it.
    [[nodiscard]] Result<ingest::WriteOutcome> write_locally(const ingest::WireBatch& batch, std::string_view receiver);
    /// Empty if redaction changes nothing.
    [[nodiscard]] std::optional<ingest::WireBatch> redacted(const ingest::WireBatch& batch) const;
    /// Series that another leader has defined, so that this node can assign IDs as soon as it is elected.
    void learn(const model::MetricBatch& batch);

    const store::MetricStoreConfig config_;
    std::unique_ptr<store::MetricStore> store_;
    std::unique_ptr<ingest::Dictionary> dictionary_;
    std::unique_ptr<ingest::MetricWriter> writer_;
    std::shared_ptr<const ingest::LineSecrets> secrets_;  // null: redaction is disabled
    ingest::HostSampler host_sampler_;
    Forward forward_;
    Redirect redirect_;
    std::function<void()> before_erase_;
};

}  // namespace belfry::datapath
