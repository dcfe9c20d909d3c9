#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::shard {

/// The object `shards/N/state` in the bucket: who owns the shard, and its last checkpoint. JSON, with a checksum.
struct ShardState {
    struct File {
        std::string name;  // relative to the shard's directory
        std::string key;   // relative to `shards/N/`: EPOCH/WRITE/NAME. It is never written twice.
        uint64_t bytes = 0;
        std::string sha256;        // a CRC would not do: it is the same for all files that end with their own
        std::string stub_sha256;   // of the object KEY.stub (store/kv/cached_file.h); empty if there is none
        std::string pages_sha256;  // with a stub: of the page checksums, which identify a local copy that has holes
        bool operator==(const File&) const = default;
        [[nodiscard]] std::string stub_key() const { return key + ".stub"; }
    };
    uint64_t epoch = 0;   // each claim increments it
    uint64_t writes = 0;  // makes every version of the object, and so its ETag, unique
    std::string owner;
    std::string topic_id;
    uint32_t shard_count = 0;
    int64_t offset = 0;  // the files hold all records below it
    int64_t checkpoint_ms = 0;
    std::vector<File> files;
    bool operator==(const ShardState&) const = default;

    [[nodiscard]] std::string encode() const;
    /// `corrupt` for another format, a wrong checksum, or a name that leaves its directory.
    [[nodiscard]] static Result<ShardState> decode(std::string_view bytes);
};

/// Holds the data from before sharding. It runs next to the shard of `ADOPTED_PARTITION`, and applies only its deletions.
inline constexpr uint32_t ADOPTED_SHARD = UINT32_MAX - 1;
inline constexpr uint32_t ADOPTED_PARTITION = 0;

[[nodiscard]] inline uint32_t partition_of(uint32_t shard) {
    return shard == ADOPTED_SHARD ? ADOPTED_PARTITION : shard;
}

[[nodiscard]] inline std::string shard_name(uint32_t shard) {
    return shard == ADOPTED_SHARD ? "adopted" : std::to_string(shard);
}

[[nodiscard]] inline std::string bucket_prefix(uint32_t shard) {
    return "shards/" + shard_name(shard) + "/";
}

/// Whether a key, relative to the bucket's prefix, stays below `shards/`.
[[nodiscard]] bool is_shard_object_key(std::string_view key);

}  // namespace belfry::shard
