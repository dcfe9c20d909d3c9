#pragma once

#include "base/clock.h"
#include "kafka/client/external_client.h"
#include "shard/committed_offset.h"
#include "shard/config/shard_config.h"
#include "shard/record.h"
#include "shard/write_failures.h"
#include "shard/write_probe.h"

#include <atomic>
#include <memory>
#include <mutex>
#include <thread>

namespace belfry::shard {

/// The Kafka topic that has one partition per shard. Any thread.
class ShardTopic {
  public:
    /// Connects in the background. The arguments outlive the result.
    [[nodiscard]] static Result<std::unique_ptr<ShardTopic>> open(const ShardConfig& config, const Clock& clock);
    ~ShardTopic();
    ShardTopic(const ShardTopic&) = delete;
    ShardTopic& operator=(const ShardTopic&) = delete;

    struct Facts {
        std::string id;                // empty if the broker has no topic IDs
        int64_t retention_ms = -1;     // negative: unlimited or unknown
        int64_t retention_bytes = -1;  // the same
        bool is_compacted = false;
        bool are_settings_denied = false;
        int64_t message_bytes_max = -1;          // negative: unknown
        int64_t in_sync_min = -1;                // negative: unknown
        std::vector<int> unwritable_partitions;  // with fewer in-sync replicas than that
    };
    /// Creates the topic if it is missing, and checks that it still is the same one. Call it every few seconds; it blocks.
    /// Returns whether it is usable.
    bool refresh();
    /// An error until the first successful `refresh`, and after the topic has changed.
    [[nodiscard]] Result<Facts> facts() const;
    /// Why the last `refresh` failed; empty if it succeeded.
    [[nodiscard]] std::string problem() const;
    /// Why Kafka rejects writes, or has in the last 30 seconds; otherwise empty.
    [[nodiscard]] std::string write_problem() const;
    [[nodiscard]] bool are_writes_failing() const;
    /// They fail by timeouts that the topic's state does not explain.
    [[nodiscard]] bool are_writes_timing_out() const;
    /// Tests whether writes work, as after a failure.
    void request_probe() { is_probe_requested_ = true; }

    /// Returns when all in-sync replicas have all pieces. After an error, some of them may have been written.
    [[nodiscard]] Status produce(Pieces pieces);
    /// The end offset of each partition, as of some time after `since_ms` (monotonic). Concurrent callers share a request.
    [[nodiscard]] Result<std::vector<int64_t>> end_offsets(int64_t since_ms);
    [[nodiscard]] Result<int64_t> start_offset(uint32_t shard) const;
    /// Of the first record with a later timestamp, or the end offset.
    [[nodiscard]] Result<int64_t> offset_after(uint32_t shard, int64_t time_ms) const;
    /// While the shards belong to another cluster, `produce` fails.
    void set_foreign(bool is_foreign) { is_foreign_ = is_foreign; }
    /// It also fails until a node of this cluster has verified the topic and the bucket.
    void set_verified() { is_verified_ = true; }
    [[nodiscard]] Status check_writable() const;
    /// The numbers after this prefix in the instance IDs of the consumer group. Fails if a member lacks the prefix, because joining
    /// would take shards from it.
    [[nodiscard]] Result<std::vector<uint64_t>> group_members(std::string_view prefix) const;
    /// Whether the group has a committed offset, which shows that a shard has been opened in some bucket.
    [[nodiscard]] Result<bool> has_committed_offsets() const;
    /// By shard.
    [[nodiscard]] Result<std::vector<CommittedOffset>> committed_offsets() const;

    static constexpr int64_t PRODUCE_TIMEOUT_MS = 10'000;

  private:
    ShardTopic(const ShardConfig& config, const Clock& clock)
        : config_(config), clock_(clock), has_timed_out_(config.count) {}
    /// Also replaces one that a fatal error has stopped, as after a broker has lost acknowledged records.
    [[nodiscard]] Status open_producer();
    [[nodiscard]] std::shared_ptr<rd_kafka_t> producer() const;
    void poll();
    [[nodiscard]] bool should_probe() const;
    void poll_probe();
    /// With `mutex_` held.
    void report_write_error(const Error& error);
    [[nodiscard]] bool has_any_timed_out() const;
    [[nodiscard]] bool is_likely_to_time_out(const Pieces& pieces) const;
    [[nodiscard]] Result<Facts> describe(const std::optional<Facts>& known);
    [[nodiscard]] Status create();
    /// Empty: the broker's default. `invalid`: it rejects a setting.
    [[nodiscard]] Status create_with(std::string_view message_bytes_max);
    [[nodiscard]] Status read_settings(Facts& out);
    [[nodiscard]] Result<std::vector<int64_t>> fetch_end_offsets(int timeout_ms);
    [[nodiscard]] Error not_accepted(rd_kafka_resp_err_t error) const;

    const ShardConfig& config_;
    const Clock& clock_;

    mutable std::mutex mutex_;  // guards the members up to the blank line
    std::optional<Facts> facts_;
    std::optional<Error> problem_ = Error(Code::unavailable, "connecting to Kafka (shards.brokers)");
    bool has_changed_ = false;
    bool is_missing_ = false;
    uint64_t refresh_timeouts_ = 0;  // in a row
    kafka::HandshakeError handshake_error_;
    WriteFailures write_failures_;
    std::string write_error_;
    int64_t write_error_until_ms_ = INT64_MIN;  // monotonic

    std::mutex offsets_mutex_;  // held during a request; guards the next two
    Result<std::vector<int64_t>> end_offsets_ = std::vector<int64_t>();
    int64_t end_offsets_valid_until_ms_ = INT64_MIN;  // for callers whose `since_ms` is earlier

    std::atomic<bool> is_foreign_{false};
    std::atomic<bool> is_verified_{false};
    mutable std::mutex producer_mutex_;
    std::shared_ptr<rd_kafka_t> producer_;
    std::atomic<const rd_kafka_t*> timed_out_producer_{nullptr};  // only compared
    std::vector<std::atomic<bool>> has_timed_out_;                // by shard: its last write, until a probe succeeds
    std::mutex retry_mutex_;                                      // held by the `produce` that tries again
    std::atomic<bool> is_probe_requested_{false};
    std::unique_ptr<WriteProbe> probe_;  // of the poller
    int64_t next_probe_ms_ = 0;          // likewise; monotonic
    std::atomic<bool> is_stopping_{false};
    std::thread poller_;
};

}  // namespace belfry::shard
