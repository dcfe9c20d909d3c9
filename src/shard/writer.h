#pragma once

#include "datapath/metrics.h"
#include "ingest/record_writer.h"
#include "shard/directory.h"
#include "shard/leader_term.h"
#include "shard/threshold_metrics.h"
#include "shard/topic.h"

namespace belfry::shard {

/// The receiver of span metrics and log counts that are copied to the cluster's WAL.
inline constexpr std::string_view DERIVED_RECEIVER = "shards";

/// The receiver of OTLP metrics that need none of the leader's state, and so no fence.
inline constexpr std::string_view STATELESS_OTLP_RECEIVER = "otlp_stateless";

/// Sends what this node ingests to the shards' topic. Any thread.
class ShardWriter {
  public:
    /// All outlive this.
    struct Parts {
        const ShardConfig& config;
        const Clock& clock;
        ShardTopic& topic;
        const ShardDirectory& directory;
        ThresholdMetrics& thresholds;
        datapath::Metrics& local_metrics;
        LeaderTerm& leader_term;
        std::function<void(const ingest::WireBatch&, ingest::ValidRows&)> apply_limits;
    };
    explicit ShardWriter(Parts parts) : parts_(std::move(parts)) {}

    [[nodiscard]] Result<ingest::WriteOutcome> write(const ingest::WireBatch& batch, std::string_view receiver);
    [[nodiscard]] Result<uint64_t> erase(const model::MetricDeletion& deletion);
    /// A record of the WAL topic `spans` or `logs`. Deletions and the read positions of tailed files also go to the cluster's own
    /// WAL through `append_locally`, whose offset is returned; otherwise 0.
    [[nodiscard]] Result<uint64_t> write(queue::Append record, const ingest::RecordWriter::Appender& append_locally);
    /// Encodes those of a shard's span metrics or log counts that the threshold engine needs. Empty if there are none.
    [[nodiscard]] Result<std::string> select_derived(const ingest::WireBatch& batch);
    /// Sends them to the leader. It can be repeated.
    [[nodiscard]] Status send_derived(std::string_view encoded);
    /// Writes to the cluster's own WAL, without the derived samples that are already there.
    [[nodiscard]] Result<ingest::WriteOutcome> write_as_leader(const ingest::WireBatch& batch,
                                                               std::string_view receiver);
    /// On the leader. Skips the samples that are already stored. The batches have one tenant, and no series in common.
    [[nodiscard]] Result<std::vector<ingest::WriteOutcome>> write_derived(std::span<const ingest::WireBatch> batches);

    /// An error while a shard has gone without a checkpoint for this fraction of the topic's retention.
    [[nodiscard]] Status check_checkpoint_age(double retention_ratio) const;

    /// Whether writes fail for a lasting reason.
    [[nodiscard]] bool is_blocked() const;

  private:
    [[nodiscard]] Status produce(Pieces pieces, bool is_fenced);
    [[nodiscard]] Result<Pieces> pieces_of(const queue::Append& record) const;

    const Parts parts_;
    std::mutex derived_mutex_;  // held from the lookup of derived samples until they are written
};

}  // namespace belfry::shard
