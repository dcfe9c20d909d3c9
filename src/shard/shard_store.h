#pragma once

#include "datapath/data_path.h"
#include "forward/forwarder.h"
#include "shard/checkpoints.h"
#include "shard/deletion_fence.h"
#include "shard/derived_backlog.h"
#include "shard/file_cache.h"
#include "shard/forward_progress.h"
#include "shard/recent_pieces.h"
#include "shard/record.h"

#include <memory>
#include <string>

namespace belfry::shard {

/// Whether shards derive the metric from their spans or lines.
[[nodiscard]] inline bool is_derived_metric(std::string_view name) {
    return name == "log.error" || name == "log.warn" || name.starts_with("traces_");
}

/// The data path of one shard, in a directory that is deleted with it. Its WAL is never synced, because Kafka has the records.
class ShardStore {
  public:
    /// The references outlive the store.
    struct Parts {
        FileSystem& files;
        Clock& clock;
        const config::Config& config;  // with this shard's share of the limits
        const store::MetricStoreConfig& metric_store;
        /// Encodes those span metrics and log counts that belong in `derived_backlog`; empty if there are none. They carry
        /// `SHARD_LABEL`.
        std::function<Result<std::string>(const ingest::WireBatch&)> select_derived;
        /// Those of `forward.file`; null for none.
        std::function<Result<forward::Destinations>()> destinations;
        std::function<forward::Pacer(const std::string& consumer)> make_pacer;
        events::Collector* event_collector = nullptr;  // may be null
        bool is_reader = false;
    };
    /// `directory` is empty or holds a snapshot.
    [[nodiscard]] static Result<std::unique_ptr<ShardStore>> open(const Parts& parts,
                                                                  uint32_t shard,
                                                                  std::string directory,
                                                                  std::unique_ptr<BucketOrigin> origin,
                                                                  ForwardProgress forwarded = ForwardProgress());
    ~ShardStore();
    ShardStore(const ShardStore&) = delete;
    ShardStore& operator=(const ShardStore&) = delete;

    /// Applies the first record of the Kafka topic, and as many of the others as can share its write. Returns their number. After a
    /// transient error, apply them again. `offset` is that of the first.
    [[nodiscard]] Result<size_t> apply(std::span<const std::string_view> records, int64_t offset);
    /// All records that Kafka received before this time are applied, and the next ones get this time. Span metrics follow it instead of
    /// the clock, so a replay counts spans when they arrived. It never passes the clock. Not during a snapshot.
    void advance_watermark(int64_t time_ms);
    /// The same before a record, with its timestamp in Kafka.
    void advance_to_record(int64_t time_ms);
    [[nodiscard]] int64_t watermark_ms() const { return watermark_ms_; }
    [[nodiscard]] int64_t restored_watermark_ms() const { return restored_watermark_ms_; }
    /// Shows whether Kafka still has the log that was applied. It is part of a snapshot, and must not change during one.
    struct LastRecord {
        int64_t offset = -1;
        uint64_t hash = 0;
        int64_t newest_ms = 0;  // of all records so far
    };
    [[nodiscard]] LastRecord& last_record() { return last_record_; }
    /// The records so far are those whose derived samples a previous owner has passed on. Not concurrently with `apply`.
    void end_replay();
    [[nodiscard]] bool is_replaying() const { return replay_end_ == UINT64_MAX; }
    [[nodiscard]] DerivedBacklog& derived_backlog() { return derived_backlog_; }
    [[nodiscard]] bool is_adopted() const { return applies_only_deletions_; }
    /// Of everything that was applied. Without new data, it equals the previous one unless that is older than `idle_ms_max`. Not
    /// concurrently with `apply`.
    [[nodiscard]] Status snapshot(const std::string& target, int64_t idle_ms_max = 0);

    /// Before the last checkpoint, so that the next owner sends nothing twice.
    void stop_forwarding() const { forwarder_->stop(); }
    [[nodiscard]] BucketOrigin& origin() const { return *origin_; }
    [[nodiscard]] Checkpoints::CachedFiles cached_files() const;
    /// Returns the size of the cache afterwards.
    [[nodiscard]] Result<uint64_t> trim_cache(uint64_t bytes_max, Checkpoints& checkpoints) const;

    /// Any thread.
    [[nodiscard]] datapath::DataPath& path() const { return *path_; }
    /// Empty unless a store has corrupt files, its maintenance keeps failing, or it has just dropped samples.
    [[nodiscard]] std::string storage_error() const;
    [[nodiscard]] std::vector<forward::DestinationStatus> destinations() const { return forwarder_->status(); }
    [[nodiscard]] std::string encode_forward_progress() const;

  private:
    ShardStore(const Parts& parts, std::string directory)
        : files_(parts.files), clock_(parts.clock), layout_(std::move(directory)) {}
    [[nodiscard]] std::string name_of(const std::string& path) const { return path.substr(layout_.path().size() + 1); }
    [[nodiscard]] Status open_forwarder(const Parts& parts, uint32_t shard);
    [[nodiscard]] Result<size_t> apply_samples(const RecordView& head, std::span<const std::string_view> later);
    [[nodiscard]] Status apply_sample_deletion(std::string_view payload);
    [[nodiscard]] Status apply_fenced_deletion(std::string_view payload, int64_t offset);
    [[nodiscard]] Status apply_logs(std::string_view payload);
    [[nodiscard]] Status append(queue::Topic topic, std::string_view payload);

    FileSystem& files_;
    const Clock& clock_;
    const datapath::Layout layout_;
    const cluster::Leadership leadership_;  // a shard has one writer, like a single node
    bool applies_only_deletions_ = false;
    bool is_reader_ = false;
    bool has_applied_ = false;
    std::vector<uint64_t> saved_offsets_;  // of Kafka and the WAL, at the last snapshot
    int64_t saved_watermark_ms_ = 0;
    int64_t restored_watermark_ms_ = 0;
    std::atomic<int64_t> reports_drops_until_ms_{INT64_MIN};  // monotonic
    std::atomic<int64_t> watermark_ms_{0};
    std::atomic<int64_t> skew_ms_{0};           // the watermark's largest lead on a record since the last snapshot
    std::atomic<int64_t> previous_skew_ms_{0};  // before that snapshot, which may not be published yet
    std::unique_ptr<Clock> wal_clock_;
    std::atomic<uint64_t> replay_end_{UINT64_MAX};  // in the WAL's topic of metrics
    ForwardProgress forwarded_;
    DerivedBacklog derived_backlog_;
    RecentPieces recent_logs_;
    DeletionFence deletions_;
    LeaderFence leaders_;
    LastRecord last_record_;
    std::unique_ptr<BucketOrigin> origin_;
    std::unique_ptr<datapath::DataPath> path_;
    std::unique_ptr<forward::Forwarder> forwarder_;
};

/// `config` with memory and size limits divided among the shards.
[[nodiscard]] config::Config config_of_one_shard(config::Config config);
/// That of one shard, without forwarding.
[[nodiscard]] config::Config config_of_reader(config::Config shard_config);
/// With the whole size limits, and without forwarding.
[[nodiscard]] config::Config config_of_adopted_shard(config::Config config);

/// Before a snapshot.
[[nodiscard]] Status catch_up(const datapath::StoreComponent& store);
[[nodiscard]] bool has_corrupt_files(const datapath::DataPath& path);

}  // namespace belfry::shard
