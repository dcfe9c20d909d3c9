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

/// Runs one shard on this node, in one of two roles. The owner claims the shard, restores it, consumes its partition and writes
/// checkpoints; after an error, it starts over. A reader only restores and consumes it, to serve queries. The open copy of the
/// previous role serves until that of the next one has caught up. Any thread.
class ShardOwner {
  public:
    /// The references outlive this.
    struct Parts {
        ShardStore::Parts store;
        ShardStore::Parts reader_store;
        ShardStore::Parts adopted_store;
        datapath::DataPath& local;
        const catalog::Catalog& catalog;
        ShardTopic& topic;
        FetchClients& fetchers;
        const s3::Options& bucket;
        std::string node_name;
        std::string directory;  // of all shards
        /// A shard has opened or written a checkpoint. The offset is the one to commit.
        std::function<void(uint32_t shard, const CommittedOffset& offset)> on_checkpoint;
        /// The other nodes should get a report.
        std::function<void()> on_change;
        /// How many shards share this node's cache.
        std::function<size_t()> owned_count;
        std::shared_ptr<DownloadBreaker> breaker = std::make_shared<DownloadBreaker>(store.clock);
        /// Cancels the downloads of queries, which may outlast their shard.
        std::shared_ptr<const EventFlag> stopped = std::make_shared<EventFlag>();
    };
    /// Without a role.
    ShardOwner(const Parts& parts, uint32_t shard);
    /// Gives up what is under way.
    ~ShardOwner();
    ShardOwner(const ShardOwner&) = delete;
    ShardOwner& operator=(const ShardOwner&) = delete;

    /// An assignment makes it the owner. While that is in doubt, an open shard keeps running, but is not claimed again.
    void set_assigned(bool is_assigned);
    [[nodiscard]] bool is_assigned() const { return is_assigned_; }
    [[nodiscard]] bool is_owner() const { return is_owner_; }

    /// Starts a last checkpoint, which saves the next owner a replay.
    void begin_handover();
    /// Cancels it at this monotonic time. Afterwards, this is a reader if the shard was open.
    void wait_for_handover(int64_t deadline_ms);

    /// Has no effect on an owner.
    void set_reader_wanted(bool is_wanted);
    /// It has no role, and no query reads its last copy any more.
    [[nodiscard]] bool is_idle() const;

    /// The owner's copy. Null unless it is open.
    [[nodiscard]] std::shared_ptr<ShardConsumer> consumer() const;
    /// The copy that serves queries; may be null.
    [[nodiscard]] std::shared_ptr<ShardConsumer> serving() const;
    /// Of the owner.
    [[nodiscard]] ShardReport report() const;
    /// Nothing unless a reader is open or wanted.
    [[nodiscard]] std::optional<ShardReport> reader_report() const;
    /// The owner cannot open the shard, or write its checkpoint.
    [[nodiscard]] bool is_failing() const;
    /// A checkpoint is due once the records before this offset are applied, unless the last one has them.
    void want_checkpoint(int64_t offset) { wanted_offset_ = offset; }

    /// Below a shard's directory.
    static constexpr std::string_view LOCAL_CHECKPOINT = "checkpoint";

  private:
    void run();
    [[nodiscard]] s3::Client connect(const EventFlag& canceled) const;
    [[nodiscard]] Checkpoints::Parts checkpoint_parts(s3::Client& bucket) const;
    [[nodiscard]] Result<Checkpoints::Claim> claim() const;
    /// Opens the restored files in `data`, and starts consuming.
    [[nodiscard]] Result<std::shared_ptr<ShardConsumer>> open_copy(const ShardStore::Parts& store_parts,
                                                                   const ShardState& state,
                                                                   const std::string& data,
                                                                   const CommittedOffset& committed);
    [[nodiscard]] Status own();
    /// Fills a new directory from the claimed checkpoint or, at the start of an adoption, from the local stores. Returns the
    /// checkpoint that it equals, which in the second case has no files.
    [[nodiscard]] Result<ShardState> restore(Checkpoints& checkpoints, const std::string& target);
    [[nodiscard]] Status serve(ShardConsumer& consumer, Checkpoints& checkpoints);
    /// Returns how many bytes the consumer had read at the snapshot.
    [[nodiscard]] Result<uint64_t> checkpoint(ShardConsumer& consumer, Checkpoints& checkpoints, bool is_last);
    [[nodiscard]] bool is_due_by_retention(const ShardStore& store) const;
    void trim_cache(const ShardStore& store, Checkpoints& checkpoints);
    [[nodiscard]] Status evict(const ShardStore& store, Checkpoints& checkpoints);
    /// False if the ownership is being given up.
    bool pause(int64_t ms);
    void record(const ShardState& state, int64_t saved_until_ms);
    void set_error(const Error& error);

    // owner_reader.cpp
    /// One step of the reader's role.
    void follow();
    [[nodiscard]] Status renew_reader();
    /// The owner's copy becomes the reader, if it can serve.
    void demote();
    void replace_reader(std::shared_ptr<ShardConsumer> next);

    const Parts& parts_;
    const ShardConfig& config_;
    const uint32_t shard_;
    const std::string directory_;
    const EventFlag aborted_;  // cancels the requests of this thread
    std::atomic<bool> is_assigned_{false};
    std::atomic<int64_t> wanted_offset_{0};
    std::atomic<bool> was_reassigned_{false};  // another node may have claimed the shard in between
    std::atomic<uint64_t> cached_bytes_{0};

    // of its thread
    int cleanup_failures_ = 0;  // in a row
    bool has_discarded_corrupt_files_ = false;
    std::optional<Adoption> adoption_;  // of the adopted shard
    int64_t trim_due_ms_ = 0;           // monotonic
    int64_t reader_due_ms_ = 0;         // likewise
    int64_t reader_backoff_ms_ = 0;
    std::shared_ptr<ShardConsumer> next_reader_;                 // while it catches up
    std::optional<std::vector<ShardState::File>> reader_files_;  // of the newest reader; none for a former owner

    mutable std::mutex mutex_;  // guards what follows
    std::condition_variable changed_;
    std::shared_ptr<ShardConsumer> consumer_;
    std::shared_ptr<ShardConsumer> reader_;
    std::vector<std::weak_ptr<ShardConsumer>> copies_;  // all that may be open
    ShardReport report_;
    std::string cleanup_error_;  // as of the last listing
    std::string storage_error_;
    std::string reader_error_;
    std::atomic<bool> is_owner_{false};
    bool is_leaving_ = false;
    bool is_reader_wanted_ = false;
    bool is_closing_ = false;

    std::thread thread_;
};

}  // namespace belfry::shard
