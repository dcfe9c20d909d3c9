#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

// Backups in a bucket share their data. Below the prefix:
//
//   chunks/SHA256       a piece of a file, named by the hash of its content; never changed
//   backups/ID.json     the manifest of one backup, written after all its chunks
//   locks/KIND-RANDOM   see bucket_lock.h
//
// An ID such as 20261228T034746.123Z-1a2b is the start time and a random suffix, so IDs sort by age. A manifest lists the files
// of archive.h, `checksums` included. Every chunk of a file but the last has `chunk_bytes`:
//
//   {"format":1,"created_ms":1798429666123,"chunk_bytes":8388608,
//    "files":[{"name":"metrics/manifest","bytes":412,"chunks":["9f86d0..."]}, ...]}
//
// Format 2 adds "shard_objects", a list of the same form with each one's "sha256", named by their keys in `shards.bucket`.
// Earlier releases must reject it, or their prune would delete those chunks.

struct BucketManifest {
    struct FileEntry {
        std::string name;
        uint64_t bytes = 0;
        std::vector<std::string> chunks;
        std::string sha256 = {};  // of a shard's object
    };
    int64_t created_ms = 0;
    uint64_t chunk_bytes = 0;
    std::vector<FileEntry> files;
    std::vector<FileEntry> shard_objects = {};  // each shard's state follows its files

    /// Without `checksums`, as the commands count them.
    [[nodiscard]] uint64_t data_bytes() const;
    [[nodiscard]] bool has_corrupt_files() const;
};

inline constexpr uint64_t MANIFEST_BYTES_MAX = 256ULL << 20;  // 67 bytes per chunk: about 30 TiB of data
inline constexpr uint64_t CHUNK_BYTES_MAX = 256ULL << 20;     // a restore holds one chunk in memory

[[nodiscard]] std::string encode_bucket_manifest(const BucketManifest& manifest);
/// `corrupt` unless every name stays inside a directory and every file has the chunks that its size needs.
[[nodiscard]] Result<BucketManifest> decode_bucket_manifest(std::string_view text);

[[nodiscard]] bool is_chunk_name(std::string_view name);
[[nodiscard]] std::string new_backup_id(int64_t now_ms);
[[nodiscard]] bool is_backup_id(std::string_view text);

}  // namespace belfry::app
