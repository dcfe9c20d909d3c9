#pragma once

#include "shard/fetch_client.h"
#include "shard/shard_store.h"
#include "shard/topic.h"

#include <condition_variable>
#include <mutex>
#include <thread>

namespace belfry::shard {

/// Applies a partition to a shard's store, on a thread of its own. Any thread.
class ShardConsumer {
  public:
    /// The references outlive this.
    struct Parts {
        const ShardConfig& config;
        ShardTopic& topic;
        std::shared_ptr<FetchClient> fetcher;
        const Clock& clock;
        uint32_t shard = 0;
    };
    /// `store` holds the records below `offset`. `derived_offset` is the previous owner's.
    ShardConsumer(Parts parts, std::unique_ptr<ShardStore> store, int64_t offset, int64_t derived_offset);
    ~ShardConsumer();
    ShardConsumer(const ShardConsumer&) = delete;
    ShardConsumer& operator=(const ShardConsumer&) = delete;

    /// Releases the partition. Reads that are running can finish. One thread.
    void stop();
    /// Permanently.
    void stop_compaction() const;

    /// Waits briefly for what a query would need, unless it has succeeded before. One thread.
    bool check_current();
    [[nodiscard]] bool is_current() const { return is_current_; }

    struct Progress {
        int64_t offset = 0;       // of the next record
        uint64_t bytes = 0;       // consumed so far
        std::string error;        // why it does not advance
        bool has_failed = false;  // and never will
        bool is_at_gap = false;   // it has failed because Kafka has lost records
    };
    [[nodiscard]] Progress progress() const;
    /// Waits until all records below `offset` are applied. `try_again` if that takes too long.
    [[nodiscard]] Status wait_for(int64_t offset, int64_t timeout_ms) const;
    /// After `wait_for` the end of the partition: waits until the replay has also restored the span metrics and log counts.
    [[nodiscard]] Status wait_for_derived(int64_t timeout_ms);
    [[nodiscard]] uint32_t partition() const { return parts_.shard; }
    /// Writes the log counts of the records so far, sends the backlog of derived samples, and advances `derived_offset`. One thread.
    void pass_on_derived(const std::function<Status(std::string_view batch)>& send);
    /// The threshold engine has got the samples that were derived from the records below.
    [[nodiscard]] int64_t derived_offset() const { return derived_offset_; }
    /// Pauses between two records, and returns where.
    [[nodiscard]] Result<Progress> snapshot(const std::string& target, int64_t idle_ms_max);
    [[nodiscard]] const ShardStore& store() const { return *store_; }

  private:
    [[nodiscard]] int64_t first_offset_to_read(int64_t next) const;
    /// Between two records.
    [[nodiscard]] std::unique_lock<std::mutex> pause();
    void run();
    /// `not_found`: Kafka has deleted the next record, or has lost records that were applied.
    [[nodiscard]] Status consume();
    /// After that error. Returns it if it cannot continue without a loss that has not been accepted.
    [[nodiscard]] Status seek_past_gap();
    /// Applies at least one, and returns how many. The spans are parallel.
    [[nodiscard]] Result<size_t> apply(std::span<const kafka::ExternalMessage> messages,
                                       std::span<const std::string_view> payloads);
    [[nodiscard]] Status apply_all(std::span<const kafka::ExternalMessage> messages);
    /// Lets records accumulate, unless a query needs them.
    void linger();
    void set_error(std::string error);

    const Parts parts_;
    const std::unique_ptr<ShardStore> store_;
    std::atomic<int64_t> derived_offset_;
    const int64_t opened_ms_ = parts_.clock.now_ms();
    std::atomic<bool> has_restored_derived_{false};
    std::atomic<bool> is_current_{false};
    std::mutex apply_mutex_;  // held while a record is applied, and during a snapshot

    mutable std::mutex mutex_;  // guards progress_ and wanted_offset_
    mutable std::condition_variable advanced_;
    mutable std::condition_variable wanted_;
    Progress progress_;
    mutable int64_t wanted_offset_ = 0;

    std::atomic<bool> is_stopping_{false};
    std::atomic<bool> is_pause_wanted_{false};
    std::thread thread_;
};

}  // namespace belfry::shard
