#include "shard/bucket_origin.h"

#include "base/jitter.h"
#include "base/log.h"
#include "shard/download.h"
#include "shard/stats.h"
#include "store/kv/prefetch.h"

#include <thread>

namespace belfry::shard {
namespace {

constexpr size_t IDLE_CLIENTS_MAX = 8;
constexpr int64_t THROTTLE_BACKOFF_MS_MIN = 250;
constexpr int64_t THROTTLE_BACKOFF_MS_MAX = 2'000;

LogLimiter origin_error_log;

// The cause names the bucket, which not every tenant may know.
Error not_downloaded() {
    return {Code::try_again, "the data is not cached, and cannot be downloaded from shards.bucket; see the server log"};
}

}  // namespace

void BucketOrigin::set_checkpoint(const ShardState& state) {
    const std::lock_guard lock(mutex_);
    checkpoint_.clear();
    for (const ShardState::File& file : state.files)
        checkpoint_[fmt::format("{}/{}", parts_.directory, file.name)] = file;
}

std::optional<ShardState::File> BucketOrigin::find(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto found = checkpoint_.find(path);
    return found == checkpoint_.end() ? std::nullopt : std::optional(found->second);
}

void BucketOrigin::note_corruption(const std::string& path) {
    std::unique_lock lock(mutex_);
    if (!corrupt_paths_.insert(path).second) return;
    lock.unlock();
    log_warn("shard", "a file is corrupt in shards.bucket", {{"shard", shard_name(parts_.shard)}, {"file", path}});
}

bool BucketOrigin::has_intact(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    return checkpoint_.contains(path) && !corrupt_paths_.contains(path);
}

Status BucketOrigin::replace_corrupt_objects(const std::function<Result<bool>(const ShardState::File&)>& replace) {
    std::unique_lock lock(mutex_);
    const std::set<std::string> paths = corrupt_paths_;
    lock.unlock();
    for (const std::string& path : paths) {
        if (const std::optional<ShardState::File> file = find(path); file && !TRY(replace(*file))) continue;
        const std::lock_guard erasing(mutex_);
        corrupt_paths_.erase(path);
    }
    return {};
}

Status BucketOrigin::check_available() const {
    if (!parts_.breaker->admits(parts_.shard)) return not_downloaded();
    return {};
}

Status BucketOrigin::fetch(const std::string& path, const Download& download) {
    const std::optional<ShardState::File> file = find(path);
    if (!file) return make_error(Code::try_again, "retention has deleted a file during the query");
    if (TRY(parts_.files.space(parts_.directory)).used_ratio() >= parts_.disk_used_ratio_max)
        return make_error(Code::try_again,
                          "its node's disk has no space for more data from shards.bucket; query a shorter range");
    shard_cache_misses_total.add();
    std::unique_lock lock(mutex_);
    if (idle_clients_.empty()) idle_clients_.push_back(std::make_unique<s3::Client>(parts_.connect()));
    std::unique_ptr<s3::Client> client = std::move(idle_clients_.back());
    idle_clients_.pop_back();
    lock.unlock();
    const auto attempt = [&] { return parts_.breaker->run(parts_.shard, [&] { return download(*client, *file); }); };
    std::optional<Status> downloaded = attempt();
    for (int64_t backoff_ms = THROTTLE_BACKOFF_MS_MIN;
         downloaded && !downloaded->ok() && client->was_throttled() && kv::ReadDeadline::has_time_left();
         backoff_ms = std::min(2 * backoff_ms, THROTTLE_BACKOFF_MS_MAX)) {
        shard_throttled_downloads_total.add();
        std::this_thread::sleep_for(std::chrono::milliseconds(with_jitter(backoff_ms)));
        downloaded = attempt();
    }
    if (!downloaded) return not_downloaded();
    if (!downloaded->ok()) {
        if (uint64_t more = 0; origin_error_log.allow(&more))
            log_warn("shard", "cannot read from shards.bucket",
                     {{"shard", shard_name(parts_.shard)}, {"error", downloaded->error().message}, {"more", more}});
        return not_downloaded();
    }
    lock.lock();
    if (idle_clients_.size() < IDLE_CLIENTS_MAX) idle_clients_.push_back(std::move(client));
    return {};
}

Result<std::string> BucketOrigin::read(const std::string& path, uint64_t offset, uint64_t bytes) {
    std::string out;
    if (!has(path) && parts_.files.exists(path)) return out;
    const auto append = [&](std::string_view part) -> Status {
        if (out.size() + part.size() > bytes) return make_error(Code::corrupt, "the response exceeds the range");
        out += part;
        return {};
    };
    TRY(fetch(path, [&](s3::Client& bucket, const ShardState::File& file) -> Status {
        const std::string key = bucket_prefix(parts_.shard) + file.key;
        out.clear();
        TRY(bucket.get(key, {offset, bytes}, append));
        shard_downloaded_bytes_total.add(out.size());
        if (out.size() < bytes) return make_error(Code::corrupt, "{} is truncated", bucket.options().url_of(key));
        return {};
    }));
    return out;
}

bool BucketOrigin::is_placeholder(const std::string& path) const {
    const std::optional<ShardState::File> file = find(path);
    if (!file || file->stub_sha256.empty()) return false;
    const Result<kv::Mapping> mapping = kv::Mapping::open(path);
    return !mapping.ok() || !kv::read_footer(mapping->bytes()).ok();
}

Status BucketOrigin::fetch_stub(const std::string& path) {
    return fetch(path, [&](s3::Client& bucket, const ShardState::File& file) {
        return download_file(bucket, parts_.files, parts_.shard, file, path);
    });
}

}  // namespace belfry::shard
