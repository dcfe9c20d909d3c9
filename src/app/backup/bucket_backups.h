#pragma once

#include "app/backup/archive.h"
#include "app/backup/bucket_manifest.h"
#include "app/backup/shard_objects.h"
#include "base/clock.h"
#include "base/result.h"
#include "s3/client.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

// Incremental backups in an S3-compatible bucket; bucket_manifest.h has the layout. Chunks are named by content and not by file,
// because file numbers repeat after a restore and differ between the nodes of a cluster.

/// Bounds the memory of a backup, and what a retry sends again.
inline constexpr uint64_t BACKUP_CHUNK_BYTES = 8ULL << 20;

struct UploadedBackup {
    std::string id;
    uint64_t bytes = 0;
    size_t files = 0;
    uint64_t uploaded_bytes = 0;  // the chunks that the bucket lacked
    std::string corrupt_files;    // the content of `corrupt-files.txt`
};

/// Gives a server's backup, a tar stream, to `take`. Each call starts a new one.
using BackupStream = std::function<Status(const std::function<Status(std::string_view)>& take)>;

/// Uploads the chunks that the bucket lacks, verifies the stream's checksums, and then writes the manifest. With `shards`,
/// the backup includes their checkpoints, of which it reads only what the previous one lacks.
[[nodiscard]] Result<UploadedBackup> upload_backup(s3::Client& bucket,
                                                   Clock& clock,
                                                   const BackupStream& stream,
                                                   uint64_t chunk_bytes = BACKUP_CHUNK_BYTES,
                                                   const ShardSource* shards = nullptr);

/// The IDs of the complete backups, oldest first.
[[nodiscard]] Result<std::vector<std::string>> list_backups(s3::Client& bucket);
[[nodiscard]] Result<BucketManifest> read_bucket_manifest(s3::Client& bucket, const std::string& id);
/// `id` if it exists, or the newest backup if `id` is empty.
[[nodiscard]] Result<std::string> find_backup(s3::Client& bucket, const std::string& id);
/// Gives a backup to `target`, and verifies the hash of each chunk. Needs only read access.
[[nodiscard]] Status read_archive(s3::Client& bucket, const std::string& id, ArchiveTarget& target);

/// Verifies the chunks of a backup's shards, and writes their objects to `target` unless that is null. `target` must not be in use.
[[nodiscard]] Status read_shard_objects(s3::Client& bucket, const BucketManifest& manifest, s3::Client* target);

struct PruneOptions {
    uint64_t keep = 1;  // at least 1
    bool dry_run = false;
};
struct PrunedBackups {
    std::vector<std::string> removed;
    size_t kept = 0;
    uint64_t freed_bytes = 0;
};
/// Keeps the newest backups, and the newest one without corrupt files. Deletes the other manifests, and then every chunk that no
/// remaining manifest names, so an interrupted prune leaves only complete backups. Deletes nothing if a manifest that stays is
/// unreadable.
[[nodiscard]] Result<PrunedBackups> prune_backups(s3::Client& bucket, Clock& clock, const PruneOptions& options);

}  // namespace belfry::app
