#include "app/backup/shard_objects.h"

#include "s3/digest.h"
#include "shard/bucket_markers.h"
#include "shard/shard_state.h"

namespace belfry::app {

using ShardObjects = std::vector<BucketManifest::FileEntry>;

ShardObjectReader::ShardObjectReader(const ShardSource& source,
                                     uint64_t chunk_bytes,
                                     Store store,
                                     const ShardObjects& known)
    : source_(source), chunk_bytes_(chunk_bytes), store_(std::move(store)) {
    for (const BucketManifest::FileEntry& entry : known)
        known_[entry.sha256] = entry;
}

Result<BucketManifest::FileEntry> ShardObjectReader::entry_of(const std::string& key, std::string_view content) {
    BucketManifest::FileEntry out{.name = key, .bytes = content.size(), .sha256 = s3::sha256_hex(content)};
    for (size_t at = 0; at < content.size(); at += chunk_bytes_)
        out.chunks.push_back(TRY(store_(content.substr(at, chunk_bytes_))));
    return out;
}

Result<BucketManifest::FileEntry> ShardObjectReader::read_object(const std::string& key,
                                                                 std::optional<uint64_t> bytes,
                                                                 const std::string& sha256) {
    BucketManifest::FileEntry out{.name = key};
    if (const auto found = known_.find(sha256); found != known_.end()) {
        out = found->second;
        out.name = key;
        return out;
    }
    if (bytes.value_or(0) <= chunk_bytes_) {
        out = TRY(entry_of(key, TRY(source_.read(key, {}))));
    } else {
        s3::Sha256 digest;
        for (bool is_whole = true; is_whole && out.bytes < *bytes;) {
            const uint64_t wanted = std::min(chunk_bytes_, *bytes - out.bytes);
            const std::string chunk = TRY(source_.read(key, {out.bytes, wanted}));
            is_whole = chunk.size() == wanted;
            digest.add(chunk);
            out.bytes += chunk.size();
            out.chunks.push_back(TRY(store_(chunk)));
        }
        out.sha256 = digest.finish_hex();
    }
    if (out.sha256 != sha256)
        return make_error(Code::corrupt, "{} in shards.bucket is corrupt: checksum mismatch", key);
    return known_[sha256] = std::move(out);
}

Result<ShardObjects> ShardObjectReader::read_checkpoint(uint32_t shard, const std::string& state) {
    const std::string prefix = shard::bucket_prefix(shard);
    ShardObjects out;
    for (const shard::ShardState::File& file : TRY(shard::ShardState::decode(state).context("{}state", prefix)).files) {
        out.push_back(TRY(read_object(prefix + file.key, file.bytes, file.sha256)));
        if (file.stub_sha256.empty()) continue;
        // Without its stub, a shard downloads the whole file.
        Result<BucketManifest::FileEntry> stub = read_object(prefix + file.stub_key(), std::nullopt, file.stub_sha256);
        if (stub.ok() || (stub.error().code != Code::not_found && stub.error().code != Code::corrupt))
            out.push_back(TRY(std::move(stub)));
    }
    out.push_back(TRY(entry_of(prefix + "state", state)));
    return out;
}

Result<ShardObjects> ShardObjectReader::read_shard(uint32_t shard) {
    const std::string key = shard::bucket_prefix(shard) + "state";
    Result<std::string> state = source_.read(key, {});
    for (std::string lost;; state = source_.read(key, {})) {
        Result<ShardObjects> out = state.ok() ? read_checkpoint(shard, *state) : state.error();
        if (out.ok() || out.error().code != Code::not_found) return out;
        // The same object twice, so no cleanup has deleted it.
        if (std::exchange(lost, out.error().message) == out.error().message) return Error(Code::corrupt, lost);
    }
}

Result<ShardObjects> ShardObjectReader::read_all() {
    ShardObjects out;
    for (const char* key : {shard::RETENTION_KEY, shard::FINAL_ADOPTION_KEY})
        if (Result<std::string> marker = source_.read(key, {}); marker.ok() || marker.error().code != Code::not_found)
            out.push_back(TRY(entry_of(key, TRY(std::move(marker)))));
    for (const uint32_t shard : source_.shards)
        std::ranges::move(TRY(read_shard(shard)), std::back_inserter(out));
    return out;
}

}  // namespace belfry::app
