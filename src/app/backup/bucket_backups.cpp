#include "app/backup/bucket_backups.h"

#include "app/backup/bucket_lock.h"
#include "base/scope_exit.h"
#include "s3/digest.h"
#include "shard/bucket_markers.h"

#include <sys/stat.h>
#include <filesystem>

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

/// Uploads the chunks that are not in `stored`. The references outlive it.
struct ChunkStore {
    s3::Client& bucket;
    BucketLock& lock;
    ChunkSizes stored;
    uint64_t uploaded_bytes = 0;

    /// Returns its name.
    Result<std::string> add(std::string_view chunk) {
        TRY(lock.keep());
        std::string name = s3::sha256_hex(chunk);
        if (const auto found = stored.find(name); found == stored.end() || found->second != chunk.size()) {
            TRY(bucket.put(chunk_key(name), chunk));
            stored[name] = chunk.size();
            uploaded_bytes += chunk.size();
        }
        return name;
    }
};

bool has_all_chunks(const BucketManifest::FileEntry& file, const ChunkSizes& stored) {
    uint64_t bytes = 0;
    for (const std::string& name : file.chunks)
        if (const auto found = stored.find(name); found != stored.end()) bytes += found->second;
    return bytes == file.bytes;
}

/// Cuts the files of one tar stream into chunks.
class ChunkUploader final : public TarSink {
  public:
    ChunkUploader(ChunkStore& chunks, BucketManifest& manifest) : chunks_(chunks), manifest_(manifest) {}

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

  private:
    Status end_chunk() {
        manifest_.files.back().chunks.push_back(TRY(chunks_.add(chunk_)));
        chunk_.clear();
        return {};
    }

    // Both outlive this.
    ChunkStore& chunks_;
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
    for (const BucketManifest::FileEntry& file : manifest.files)
        if (!has_all_chunks(file, stored) || !sizes.emplace(file.name, file.bytes).second) return false;
    for (const BucketManifest::FileEntry& object : manifest.shard_objects)
        if (!has_all_chunks(object, stored)) return false;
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

Result<std::vector<BucketManifest::FileEntry>> upload_shards(ChunkStore& chunks,
                                                             const ShardSource& shards,
                                                             uint64_t chunk_bytes) {
    std::vector<BucketManifest::FileEntry> known;
    std::vector<std::string> ids = TRY(list_backups(chunks.bucket));
    for (; known.empty() && !ids.empty(); ids.pop_back()) {
        TRY(chunks.lock.keep());
        if (Result<BucketManifest> earlier = read_bucket_manifest(chunks.bucket, ids.back());
            earlier.ok() && earlier->chunk_bytes == chunk_bytes)
            known = std::move(earlier->shard_objects);
    }
    std::erase_if(known,
                  [&](const BucketManifest::FileEntry& object) { return !has_all_chunks(object, chunks.stored); });
    return ShardObjectReader(shards, chunk_bytes, std::bind_front(&ChunkStore::add, &chunks), known).read_all();
}

/// An interrupted restore can be repeated, because it has left only states of the same backup.
Status check_unused(s3::Client& target, const BucketManifest& manifest) {
    std::vector<std::string> keys;
    TRY(target.list("shards/", [&](const s3::ListedObject& object) {
        if (object.key == shard::INSTALLATION_KEY || object.key.ends_with("/state")) keys.push_back(object.key);
    }));
    for (const std::string& key : keys) {
        const auto own = std::ranges::find(manifest.shard_objects, key, &BucketManifest::FileEntry::name);
        if (own == manifest.shard_objects.end() ||
            s3::sha256_hex(TRY(target.read(key, MANIFEST_BYTES_MAX)).content) != own->sha256)
            return make_error(Code::conflict, "{} has other shards: choose an unused prefix",
                              target.options().url_of(""));
    }
    return {};
}

/// A multipart upload needs a file.
Status restore_large_object(s3::Client& bucket,
                            const BucketManifest& manifest,
                            const BucketManifest::FileEntry& object,
                            s3::Client& target) {
    std::error_code ignored;
    const std::string path = std::filesystem::temp_directory_path(ignored) / ("belfry-restore-" + s3::random_hex(8));
    const ScopeExit remove([&] { (void)real_file_system().remove(path).ok(); });
    const auto file = TRY(real_file_system().open(path, OpenMode::create_empty));
    ::chmod(path.c_str(), 0600);
    for (uint64_t offset = 0; const std::string& name : object.chunks) {
        const std::string chunk = TRY(read_chunk(bucket, name, manifest.chunk_bytes));
        TRY(write_all(*file, chunk, std::exchange(offset, offset + chunk.size())));
    }
    TRY(target.put_file(object.name, *TRY(real_file_system().open(path, OpenMode::read))));
    return {};
}

Error no_backups(const s3::Client& bucket) {
    return make_error(Code::not_found, "there are no backups in {}", bucket.options().url_of(""));
}

}  // namespace

Result<UploadedBackup> upload_backup(
    s3::Client& bucket, Clock& clock, const BackupStream& stream, uint64_t chunk_bytes, const ShardSource* shards) {
    BucketLock lock(bucket, clock, BucketLock::Kind::backup);
    TRY(lock.acquire());
    ChunkSizes stored = TRY(list_chunks(bucket, &lock));
    ChunkStore chunks{bucket, lock, std::move(stored)};
    std::vector<BucketManifest::FileEntry> objects;
    if (shards != nullptr) objects = TRY(upload_shards(chunks, *shards, chunk_bytes));
    for (int streams = 1;; ++streams) {
        BucketManifest manifest{.created_ms = clock.now_ms(), .chunk_bytes = chunk_bytes, .shard_objects = objects};
        const uint64_t uploaded_before = chunks.uploaded_bytes;
        ChunkUploader uploader(chunks, manifest);
        TarReader reader(uploader);
        Status taken;
        Status streamed = stream([&](std::string_view part) { return taken = reader.add(part); });
        if (!taken.ok()) return taken.error();
        if (!streamed.ok()) {
            if (chunks.uploaded_bytes == uploaded_before) return streamed.error();
            if (streams < STREAMS_MAX) continue;
            return std::move(streamed).error().context(
                "the server ended the backup {} times; if the bucket is slow, raise http.write_timeout", streams);
        }
        TRY(reader.finish());
        TRY(uploader.check.finish());
        const std::string id = new_backup_id(manifest.created_ms);
        TRY(publish_manifest(bucket, lock, id, manifest));
        return UploadedBackup{.id = id,
                              .bytes = manifest.data_bytes(),
                              .files = uploader.check.files() + objects.size(),
                              .uploaded_bytes = chunks.uploaded_bytes,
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

Status read_shard_objects(s3::Client& bucket, const BucketManifest& manifest, s3::Client* target) {
    if (target != nullptr) TRY(check_unused(*target, manifest));
    for (const BucketManifest::FileEntry& object : manifest.shard_objects) {
        if (target != nullptr && object.bytes > target->options().part_bytes) {
            TRY(restore_large_object(bucket, manifest, object, *target).context("{}", object.name));
            continue;
        }
        std::string content;
        for (const std::string& name : object.chunks) {
            if (target == nullptr) content.clear();
            content += TRY(read_chunk(bucket, name, manifest.chunk_bytes).context("{}", object.name));
        }
        if (target != nullptr) TRY(target->put(object.name, content));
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
        for (const auto* entries : {&manifest.files, &manifest.shard_objects})
            for (const BucketManifest::FileEntry& file : *entries)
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
