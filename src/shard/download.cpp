#include "shard/download.h"

#include "base/log.h"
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

/// A store's file is valid only under its own name, so the repair needs a directory. False if it is beyond repair.
Result<bool> repair_download(FileSystem& files, const ShardState::File& file, const std::string& path) {
    const std::string directory = path + ".repair";
    const std::string copy = fmt::format("{}/{}", directory, file.name.substr(file.name.rfind('/') + 1));
    TRY(datapath::remove_tree(files, directory));
    TRY(files.make_dirs(directory));
    TRY(files.link(path, copy));
    const auto trust_values = [](const std::string&, const kv::Pace&, kv::Findings&) { return Status(); };
    const bool has_run = kv::verify_and_repair(copy, trust_values, {}).ok();
    TRY(datapath::remove_tree(files, directory));
    return has_run && TRY(sha256_of_file(files, path)) == file.sha256;
}

}  // namespace

Result<std::string> sha256_of_file(FileSystem& files, const std::string& path) {
    constexpr uint64_t PART_BYTES = 1 << 20;
    const auto file = TRY(files.open(path, OpenMode::read));
    const uint64_t size = TRY(file->size());
    s3::Sha256 digest;
    std::string part;
    for (uint64_t offset = 0; offset < size; offset += part.size()) {
        part.resize(std::min(PART_BYTES, size - offset));
        TRY(read_exactly(*file, part.data(), part.size(), offset));
        digest.add(part);
    }
    return digest.finish_hex();
}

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
            log_warn("shard", "downloading a whole file instead of its stub", {{"error", fetched.error().message}});
        }
        return download_object(bucket, files, bucket_prefix(shard) + file.key, file.sha256, temporary);
    };
    Status fetched = fetch();
    TRY(datapath::remove_tree(files, stub));
    const bool is_corrupt = !fetched.ok() && fetched.error().code == Code::damaged && file.name.ends_with(".mdb");
    if (fetched.ok() || (is_corrupt && TRY(repair_download(files, file, temporary))))
        return files.rename(temporary, path);
    TRY(datapath::remove_tree(files, temporary));
    return fetched;
}

}  // namespace belfry::shard
