#pragma once

#include "datapath/data_path.h"
#include "shard/recent_pieces.h"

#include <memory>
#include <string>

namespace belfry::shard {

inline constexpr std::string_view SHARD_LABEL = "belfry_shard";

/// The data path of one shard, in a directory that is deleted with it. Its WAL is never synced, because Kafka has the records.
class ShardStore {
  public:
    /// The references outlive the store.
    struct Parts {
        FileSystem& files;
        Clock& clock;
        const config::Config& config;  // with this shard's share of the limits
        const store::MetricStoreConfig& metric_store;
        /// Also receives the span metrics and log counts, which carry `SHARD_LABEL`.
        std::function<void(const ingest::WireBatch&)> on_derived_samples;
    };
    /// `directory` is empty or holds a snapshot.
    [[nodiscard]] static Result<std::unique_ptr<ShardStore>> open(const Parts& parts,
                                                                  uint32_t shard,
                                                                  std::string directory);
    ~ShardStore();
    ShardStore(const ShardStore&) = delete;
    ShardStore& operator=(const ShardStore&) = delete;

    /// Applies a record of the Kafka topic. After a transient error, apply it again.
    [[nodiscard]] Status apply(std::string_view record);
    /// Of everything that was applied. Not concurrently with `apply`.
    [[nodiscard]] Status snapshot(const std::string& target);

    /// Any thread.
    [[nodiscard]] datapath::DataPath& path() const { return *path_; }
    [[nodiscard]] bool has_corrupt_files() const;

  private:
    ShardStore(FileSystem& files, std::string directory) : files_(files), layout_(std::move(directory)) {}
    [[nodiscard]] Status apply_samples(std::string_view payload);
    [[nodiscard]] Status apply_logs(std::string_view payload);
    [[nodiscard]] Status append(queue::Topic topic, std::string_view payload);

    FileSystem& files_;
    const datapath::Layout layout_;
    const cluster::Leadership leadership_;  // a shard has one writer, like a single node
    RecentPieces recent_logs_;
    std::unique_ptr<datapath::DataPath> path_;
};

/// `config` with memory and size limits divided among the shards.
[[nodiscard]] config::Config config_of_one_shard(config::Config config);

}  // namespace belfry::shard
