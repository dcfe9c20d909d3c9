#pragma once

#include "base/file.h"
#include "s3/client.h"
#include "shard/shard_state.h"
#include "store/kv/cached_file.h"

#include <map>
#include <set>

namespace belfry::shard {

/// One shard's files in the bucket, for one term of ownership. Conditional writes of its state fence earlier owners. A local
/// copy of the last checkpoint, made of hard links, saves downloads after a restart. One thread.
class Checkpoints {
  public:
    /// The references outlive this.
    struct Parts {
        s3::Client& bucket;
        FileSystem& files;
        uint32_t shard = 0;
        std::string directory;     // for the local copy
        int64_t retention_ms = 0;  // of a checkpoint after it was superseded
    };
    struct Claim {
        std::string owner;
        std::string topic_id;
        uint32_t shard_count = 0;
        bool accepts_data_loss = false;  // another topic, missing objects, and an earlier checkpoint
    };
    /// By their name in a snapshot.
    using CachedFiles = std::map<std::string, std::shared_ptr<const kv::CachedFile>>;

    explicit Checkpoints(Parts parts);

    /// Whether the bucket has a state that was written for another topic. Changes nothing.
    [[nodiscard]] Result<bool> has_other_topic(const std::string& topic_id);
    /// Fails unless every object of the current checkpoint exists with its size. Changes nothing.
    [[nodiscard]] Status check_objects();
    /// Takes the shard from its previous owner. It first verifies that the bucket enforces conditions.
    [[nodiscard]] Status claim(const Claim& claim);
    /// Reads the current checkpoint for `restore`, without taking the shard.
    [[nodiscard]] Status read(const Claim& claim);
    /// Puts the files of the claimed checkpoint into a new directory. A file that has a stub but no local copy becomes a placeholder.
    [[nodiscard]] Status restore(const std::string& target);
    /// Uploads the new files of a snapshot and makes it the checkpoint. On success, the directory is consumed. `conflict`:
    /// another node has claimed the shard.
    [[nodiscard]] Status publish(const std::string& snapshot,
                                 int64_t offset,
                                 int64_t now_ms,
                                 const CachedFiles& cached = {});
    /// After an eviction, so that the local copy does not keep the previous file on the disk.
    [[nodiscard]] Status relink(const std::string& name, const std::string& path);
    /// Retains the checkpoint, and deletes the objects that no retained one needs. Only directly after a successful `publish`.
    /// A missing or truncated object is uploaded again if its local copy is complete. Otherwise the result is `damaged`.
    [[nodiscard]] Status remove_unreferenced();
    /// Writes a file's object again. False if there is no complete and intact local copy.
    [[nodiscard]] Result<bool> upload_again(const ShardState::File& file);

    [[nodiscard]] const ShardState& state() const { return state_; }

  private:
    struct Uploaded {
        std::string identity;  // of the local file
        ShardState::File file;
    };
    using ObjectSizes = std::map<std::string, uint64_t>;  // by key
    [[nodiscard]] Result<ObjectSizes> list_objects();
    [[nodiscard]] bool has_complete_copy(const ShardState::File& file) const;
    [[nodiscard]] Result<ShardState> read_state();
    [[nodiscard]] Result<ShardState> read_retained(const std::string& key);
    /// Of the retained checkpoints that can be opened, the newest one with the fewest missing objects.
    [[nodiscard]] Result<std::optional<ShardState>> best_retained(const ObjectSizes& objects);
    /// The current state or, if that cannot be opened and losses are accepted, a retained one. Nothing for a new shard.
    [[nodiscard]] Result<std::optional<ShardState>> state_to_claim();
    [[nodiscard]] bool lacks(const ObjectSizes& objects, const ShardState::File& file) const;
    /// The checkpoint that was current when the retention period began; nothing if there was none. Deletes the earlier ones' states.
    [[nodiscard]] Result<std::optional<ShardState>> oldest_needed(const ObjectSizes& objects);
    [[nodiscard]] Status write_state(ShardState next);
    [[nodiscard]] Status update_local_copy(const ShardState::File& file, const std::string& path);
    [[nodiscard]] Status put(const std::string& key, const std::string& path);
    [[nodiscard]] Result<ShardState::File> upload(const std::string& snapshot,
                                                  const std::string& name,
                                                  const CachedFiles& cached);

    const Parts parts_;
    const std::string prefix_;
    ShardState state_;
    bool accepts_data_loss_ = false;
    std::string etag_;                          // empty while the object does not exist
    uint64_t writes_ = 0;                       // including attempts
    std::map<std::string, Uploaded> uploaded_;  // by name
    bool is_retained_ = false;                  // the bucket has a retained checkpoint with the files of `state_`
    std::optional<std::pair<std::string, ShardState>> oldest_;  // and its key
};

}  // namespace belfry::shard
