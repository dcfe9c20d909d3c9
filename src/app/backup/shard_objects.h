#pragma once

#include "app/backup/bucket_manifest.h"
#include "s3/client.h"

#include <functional>
#include <vector>

namespace belfry::app {

/// The bucket of a running sharded installation.
struct ShardSource {
    std::vector<uint32_t> shards;
    /// By the key below the bucket's prefix. `not_found` if there is no such object.
    std::function<Result<std::string>(const std::string& key, const s3::ByteRange& range)> read;
};

/// Reads the objects of each shard's current checkpoint, and verifies their hashes. A checkpoint that is superseded and deleted
/// meanwhile is replaced by its successor. One thread.
class ShardObjectReader {
  public:
    /// Stores a chunk, and returns its name.
    using Store = std::function<Result<std::string>(std::string_view chunk)>;
    /// `source` outlives this. An object with the hash of one in `known` is not read again.
    ShardObjectReader(const ShardSource& source,
                      uint64_t chunk_bytes,
                      Store store,
                      const std::vector<BucketManifest::FileEntry>& known = {});

    /// The state comes last. `corrupt` names an object that is missing or has another hash.
    [[nodiscard]] Result<std::vector<BucketManifest::FileEntry>> read_shard(uint32_t shard);
    /// The markers that a restore needs, and all shards.
    [[nodiscard]] Result<std::vector<BucketManifest::FileEntry>> read_all();

  private:
    [[nodiscard]] Result<BucketManifest::FileEntry> entry_of(const std::string& key, std::string_view content);
    /// Without its size, the object is read in one request.
    [[nodiscard]] Result<BucketManifest::FileEntry> read_object(const std::string& key,
                                                                std::optional<uint64_t> bytes,
                                                                const std::string& sha256);
    [[nodiscard]] Result<std::vector<BucketManifest::FileEntry>> read_checkpoint(uint32_t shard,
                                                                                 const std::string& state);

    const ShardSource& source_;
    const uint64_t chunk_bytes_;
    const Store store_;
    std::map<std::string, BucketManifest::FileEntry> known_;  // by hash
};

}  // namespace belfry::app
