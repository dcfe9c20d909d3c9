#pragma once

#include "base/event_flag.h"
#include "s3/options.h"
#include "shard/adoption.h"
#include "shard/checkpoints.h"
#include "shard/directory.h"
#include "shard/shard_consumer.h"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

namespace belfry::shard {

/// Runs a shard while the consumer group assigns it to this node: claims it, restores it, consumes its partition and writes
/// checkpoints. After an error, it starts over. Any thread.
class ShardOwner {
  public:
    /// The references outlive this.
    struct Parts {
        ShardStore::Parts store;
        ShardStore::Parts adopted_store;
        datapath::DataPath& local;
        const catalog::Catalog& catalog;
        ShardTopic& topic;
        FetchClient& fetcher;
        const s3::Options& bucket;
        std::string node_name;
        std::string directory;  // of all shards
        /// A shard has opened or written a checkpoint. The offset is the one to commit.
        std::function<void(uint32_t shard, const CommittedOffset& offset)> on_checkpoint;
        /// How many shards share this node's cache.
        std::function<size_t()> owned_count;
        std::shared_ptr<DownloadBreaker> breaker = std::make_shared<DownloadBreaker>(store.clock);
    };
    ShardOwner(const Parts& parts, uint32_t shard);
    /// Gives up what is under way.
    ~ShardOwner();
    ShardOwner(const ShardOwner&) = delete;
    ShardOwner& operator=(const ShardOwner&) = delete;

    /// While the assignment is in doubt, an open shard keeps running, but is not claimed again.
    void set_assigned(bool is_assigned) {
        if (!is_assigned_.exchange(is_assigned) && is_assigned) was_reassigned_ = true;
    }
    [[nodiscard]] bool is_assigned() const { return is_assigned_; }

    /// Starts a last checkpoint, which saves the next owner a replay.
    void begin_handover();
    /// Waits for it until this monotonic time.
    void wait_for_handover(int64_t deadline_ms);

    /// Null unless the shard is open.
    [[nodiscard]] std::shared_ptr<ShardConsumer> consumer() const;
    [[nodiscard]] ShardReport report() const;

    /// Below a shard's directory.
    static constexpr std::string_view LOCAL_CHECKPOINT = "checkpoint";

  private:
    void run();
    [[nodiscard]] Status own();
    /// Fills a new directory from the claimed checkpoint or, at the start of an adoption, from the local stores. Returns the
    /// checkpoint that it equals, which in the second case has no files.
    [[nodiscard]] Result<ShardState> restore(Checkpoints& checkpoints, const std::string& target);
    [[nodiscard]] Status serve(ShardConsumer& consumer, Checkpoints& checkpoints);
    /// Returns how many bytes the consumer had read at the snapshot.
    [[nodiscard]] Result<uint64_t> checkpoint(ShardConsumer& consumer, Checkpoints& checkpoints);
    [[nodiscard]] bool is_due_by_retention(const ShardStore& store) const;
    [[nodiscard]] Status trim_cache(const ShardStore& store, Checkpoints& checkpoints);
    /// False if the shard is being given up.
    bool pause(int64_t ms);
    void record(const ShardState& state, int64_t saved_until_ms);
    void set_error(const Error& error);

    const Parts& parts_;
    const ShardConfig& config_;
    const uint32_t shard_;
    const std::string directory_;
    // Shared with reads from the bucket, which may outlast this.
    const std::shared_ptr<const EventFlag> aborted_ = std::make_shared<EventFlag>();
    std::atomic<bool> is_assigned_{true};
    std::atomic<bool> was_reassigned_{false};  // another node may have claimed the shard in between
    std::atomic<uint64_t> cached_bytes_{0};
    int cleanup_failures_ = 0;  // in a row
    bool has_discarded_corrupt_files_ = false;
    std::optional<Adoption> adoption_;  // of the adopted shard

    mutable std::mutex mutex_;  // guards what follows
    std::condition_variable changed_;
    std::shared_ptr<ShardConsumer> consumer_;
    ShardReport report_;
    std::string cleanup_error_;  // as of the last listing
    std::string storage_error_;
    bool is_leaving_ = false;
    bool has_ended_ = false;

    std::thread thread_;
};

}  // namespace belfry::shard
