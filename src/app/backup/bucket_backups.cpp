#include "app/backup/bucket_backups.h"

#include "app/backup/bucket_lock.h"
#include "s3/digest.h"

namespace belfry::app {
namespace {

constexpr std::string_view CHUNK_PREFIX = "chunks/";
constexpr std::string_view MANIFEST_PREFIX = "backups/";
constexpr std::string_view MANIFEST_SUFFIX = ".json";
/// The server closes a stream that is not read for http.write_timeout, as when the bucket is slow or down. A new stream skips
/// what was uploaded.
constexpr int STREAMS_MAX = 5;

/// The size of each chunk, by name.
using ChunkSizes = std::unordered_map<std::string, uint64_t>;

std::string chunk_key(const std::string& name) {
    return std::string(CHUNK_PREFIX) + name;
}

std::string manifest_key(const std::string& id) {
    return fmt::format("{}{}{}", MANIFEST_PREFIX, id, MANIFEST_SUFFIX);
}

Result<ChunkSizes> list_chunks(s3::Client& bucket, BucketLock* lock) {
    ChunkSizes out;
    Status kept;
    TRY(bucket.list(CHUNK_PREFIX, [&](const s3::ListedObject& object) {
        std::string name = object.key.substr(CHUNK_PREFIX.size());
        if (is_chunk_name(name)) out.emplace(std::move(name), object.bytes);
        if (lock != nullptr && kept.ok()) kept = lock->keep();
    }));
    if (!kept.ok()) return kept.error();
    return out;
}

/// Cuts the files of one tar stream into chunks, and uploads those that are not in `stored`.
class ChunkUploader final : public TarSink {
  public:
    ChunkUploader(s3::Client& bucket, BucketLock& lock, ChunkSizes& stored, BucketManifest& manifest)
        : bucket_(bucket), lock_(lock), stored_(stored), manifest_(manifest) {}

    Status begin(const TarEntry& entry) override {
        manifest_.files.push_back({.name = entry.name, .bytes = entry.size});
        return check.begin(entry);
    }

    Status content(std::string_view bytes) override {
        TRY(check.content(bytes));
        while (!bytes.empty()) {
            const std::string_view part = bytes.substr(0, manifest_.chunk_bytes - chunk_.size());
            chunk_ += part;
            bytes.remove_prefix(part.size());
            if (chunk_.size() == manifest_.chunk_bytes) TRY(end_chunk());
        }
        return {};
    }

    Status end() override {
        if (!chunk_.empty()) TRY(end_chunk());
        return check.end();
    }

    ArchiveTarget check{real_file_system(), ""};
    uint64_t uploaded_bytes = 0;

  private:
    Status end_chunk() {
        TRY(lock_.keep());
        std::string name = s3::sha256_hex(chunk_);
        if (const auto found = stored_.find(name); found == stored_.end() || found->second != chunk_.size()) {
            TRY(bucket_.put(chunk_key(name), chunk_));
            stored_[name] = chunk_.size();
            uploaded_bytes += chunk_.size();
        }
        manifest_.files.back().chunks.push_back(std::move(name));
        chunk_.clear();
        return {};
    }

    // All four outlive this.
    s3::Client& bucket_;
    BucketLock& lock_;
    ChunkSizes& stored_;
    BucketManifest& manifest_;
    std::string chunk_;
};

Status publish_manifest(s3::Client& bucket, BucketLock& lock, const std::string& id, const BucketManifest& manifest) {
    const std::string text = encode_bucket_manifest(manifest);
    if (text.size() > MANIFEST_BYTES_MAX)
        return make_error(Code::too_large, "the backup is too large: its manifest exceeds {} bytes",
                          MANIFEST_BYTES_MAX);
    TRY(lock.keep());
    TRY(bucket.put(manifest_key(id), text, {.content_type = "application/json"}));
    Status kept = lock.keep();
    // A prune may have run before the manifest arrived.
    if (!kept.ok()) TRY(bucket.remove(manifest_key(id)).context("{}", kept.error().message));
    return kept;
}

Result<std::string> read_chunk(s3::Client& bucket, const std::string& name, uint64_t bytes) {
    Result<s3::Object> chunk = bucket.read(chunk_key(name), bytes);
    if (!chunk.ok() && chunk.error().code != Code::too_large) return std::move(chunk).error();
    if (chunk.ok() && s3::sha256_hex(chunk->content) == name) return std::move(chunk->content);
    return make_error(Code::corrupt, "{} is corrupt: checksum mismatch; delete it, or later backups will reuse it",
                      bucket.options().url_of(chunk_key(name)));
}

/// Whether the manifest agrees with the backup's checksum list and with the bucket's listing. Downloads only that list.
Result<bool> is_complete(s3::Client& bucket, const BucketManifest& manifest, const ChunkSizes& stored) {
    std::map<std::string, uint64_t> sizes;
    for (const BucketManifest::FileEntry& file : manifest.files) {
        uint64_t bytes = 0;
        for (const std::string& name : file.chunks)
            if (const auto found = stored.find(name); found != stored.end()) bytes += found->second;
        if (bytes != file.bytes || !sizes.emplace(file.name, bytes).second) return false;
    }
    if (sizes.extract(manifest.files.back().name).mapped() > datapath::CHECKSUMS_BYTES_MAX) return false;
    std::string text;
    for (const std::string& name : manifest.files.back().chunks) {
        Result<std::string> chunk = read_chunk(bucket, name, manifest.chunk_bytes);
        if (!chunk.ok() && chunk.error().code == Code::corrupt) return false;
        text += TRY(std::move(chunk));
    }
    if (!text.starts_with(datapath::CHECKSUMS_HEADER)) return false;
    std::map<std::string, uint64_t> listed;
    for (const datapath::FileChecksum& file : TRY(datapath::parse_checksums(text)))
        listed.emplace(file.name, file.bytes);
    return listed == sizes;
}

Error no_backups(const s3::Client& bucket) {
    return make_error(Code::not_found, "there are no backups in {}", bucket.options().url_of(""));
}

}  // namespace

Result<UploadedBackup> upload_backup(s3::Client& bucket,
                                     Clock& clock,
                                     const BackupStream& stream,
                                     uint64_t chunk_bytes) {
    BucketLock lock(bucket, clock, BucketLock::Kind::backup);
    TRY(lock.acquire());
    ChunkSizes stored = TRY(list_chunks(bucket, &lock));
    uint64_t uploaded_bytes = 0;
    for (int streams = 1;; ++streams) {
        BucketManifest manifest{.created_ms = clock.now_ms(), .chunk_bytes = chunk_bytes};
        ChunkUploader uploader(bucket, lock, stored, manifest);
        TarReader reader(uploader);
        Status taken;
        Status streamed = stream([&](std::string_view part) { return taken = reader.add(part); });
        if (!taken.ok()) return taken.error();
        uploaded_bytes += uploader.uploaded_bytes;
        if (!streamed.ok()) {
            if (uploader.uploaded_bytes == 0) return streamed.error();
            if (streams < STREAMS_MAX) continue;
            return std::move(streamed).error().context(
                "the server ended the backup {} times; if the bucket is slow, raise http.write_timeout", streams);
        }
        TRY(reader.finish());
        TRY(uploader.check.finish());
        const std::string id = new_backup_id(manifest.created_ms);
        TRY(publish_manifest(bucket, lock, id, manifest));
        return UploadedBackup{.id = id,
                              .bytes = uploader.check.bytes(),
                              .files = uploader.check.files(),
                              .uploaded_bytes = uploaded_bytes,
                              .corrupt_files = uploader.check.corrupt_files()};
    }
}

Result<std::vector<std::string>> list_backups(s3::Client& bucket) {
    std::set<std::string> ids;
    TRY(bucket.list(MANIFEST_PREFIX, [&ids](const s3::ListedObject& object) {
        std::string_view id = std::string_view(object.key).substr(MANIFEST_PREFIX.size());
        if (!id.ends_with(MANIFEST_SUFFIX)) return;
        id.remove_suffix(MANIFEST_SUFFIX.size());
        if (is_backup_id(id)) ids.emplace(id);
    }));
    return std::vector(ids.begin(), ids.end());
}

Result<BucketManifest> read_bucket_manifest(s3::Client& bucket, const std::string& id) {
    const s3::Object object = TRY(bucket.read(manifest_key(id), MANIFEST_BYTES_MAX));
    return decode_bucket_manifest(object.content).context("{}", bucket.options().url_of(manifest_key(id)));
}

Result<std::string> find_backup(s3::Client& bucket, const std::string& id) {
    const std::vector<std::string> ids = TRY(list_backups(bucket));
    if (ids.empty()) return no_backups(bucket);
    if (id.empty()) return ids.back();
    if (std::binary_search(ids.begin(), ids.end(), id)) return id;
    return make_error(Code::not_found, "there is no backup {} in {}; see `belfry backups list`", id,
                      bucket.options().url_of(""));
}

Status read_archive(s3::Client& bucket, const std::string& id, ArchiveTarget& target) {
    const BucketManifest manifest = TRY(read_bucket_manifest(bucket, id));
    for (const BucketManifest::FileEntry& file : manifest.files) {
        TRY(target.begin({.name = file.name, .size = file.bytes}));
        for (const std::string& name : file.chunks) {
            const std::string chunk = TRY(read_chunk(bucket, name, manifest.chunk_bytes).context("{}", file.name));
            TRY(target.content(chunk));
        }
        TRY(target.end());
    }
    return {};
}

Result<PrunedBackups> prune_backups(s3::Client& bucket, Clock& clock, const PruneOptions& options) {
    INVARIANT(options.keep > 0, "a prune never removes the last backup");
    BucketLock lock(bucket, clock, BucketLock::Kind::prune);
    if (!options.dry_run) TRY(lock.acquire());
    std::vector<std::string> ids = TRY(list_backups(bucket));
    // The prefix may be mistyped, and its chunks may belong to another program.
    if (ids.empty()) return no_backups(bucket);
    const ChunkSizes stored = TRY(list_chunks(bucket, options.dry_run ? nullptr : &lock));
    ChunkSizes unused = stored;

    PrunedBackups out;
    bool keeps_intact_backup = false;
    std::reverse(ids.begin(), ids.end());
    for (const std::string& id : ids) {
        const bool is_old = out.kept >= options.keep;
        if (is_old && keeps_intact_backup) {
            out.removed.push_back(id);
            continue;
        }
        if (!options.dry_run) TRY(lock.keep());
        const BucketManifest manifest = TRY(read_bucket_manifest(bucket, id).context("nothing was pruned"));
        if (!keeps_intact_backup && !manifest.has_corrupt_files())
            keeps_intact_backup = TRY(is_complete(bucket, manifest, stored).context("nothing was pruned"));
        if (is_old && !keeps_intact_backup) {
            out.removed.push_back(id);
            continue;
        }
        ++out.kept;
        for (const BucketManifest::FileEntry& file : manifest.files)
            for (const std::string& name : file.chunks)
                unused.erase(name);
    }
    std::reverse(out.removed.begin(), out.removed.end());

    std::vector<std::string> keys;
    keys.reserve(out.removed.size() + unused.size());
    for (const std::string& id : out.removed)
        keys.push_back(manifest_key(id));
    for (const auto& [name, bytes] : unused) {
        keys.push_back(chunk_key(name));
        out.freed_bytes += bytes;
    }
    if (options.dry_run) return out;
    for (const std::string& key : keys) {
        TRY(lock.keep());
        TRY(bucket.remove(key));
    }
    return out;
}

}  // namespace belfry::app
