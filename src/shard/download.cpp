#include "shard/download.h"

#include "datapath/snapshot_files.h"
#include "s3/digest.h"
#include "shard/stats.h"
#include "store/kv/cached_file.h"

namespace belfry::shard {
namespace {

Status download_object(
    s3::Client& bucket, FileSystem& files, const std::string& key, std::string_view sha256, const std::string& path) {
    const auto out = TRY(files.open(path, OpenMode::create_empty));
    uint64_t bytes = 0;
    s3::Sha256 digest;
    TRY(bucket.get(key, {}, [&](std::string_view part) {
        digest.add(part);
        shard_downloaded_bytes_total.add(part.size());
        return write_all(*out, part, std::exchange(bytes, bytes + part.size()));
    }));
    if (digest.finish_hex() == sha256) return {};
    return make_error(Code::damaged, "{} is corrupt: checksum mismatch", bucket.options().url_of(key));
}

}  // namespace

Status download_file(
    s3::Client& bucket, FileSystem& files, uint32_t shard, const ShardState::File& file, const std::string& path) {
    const std::string stub = path + ".stub";
    const std::string temporary = path + ".tmp";
    const auto fetch = [&] {
        if (!file.stub_sha256.empty()) {
            Status fetched =
                download_object(bucket, files, bucket_prefix(shard) + file.stub_key(), file.stub_sha256, stub);
            if (fetched.ok()) return kv::expand_stub(stub, temporary);
            if (may_pass(fetched.error().code)) return fetched;
        }
        return download_object(bucket, files, bucket_prefix(shard) + file.key, file.sha256, temporary);
    };
    Status fetched = fetch();
    TRY(datapath::remove_tree(files, stub));
    if (fetched.ok()) return files.rename(temporary, path);
    TRY(datapath::remove_tree(files, temporary));
    return fetched;
}

}  // namespace belfry::shard
