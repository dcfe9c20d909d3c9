#include "shard/bucket_origin.h"

#include "base/log.h"
#include "shard/stats.h"

namespace belfry::shard {
namespace {

constexpr size_t IDLE_CLIENTS_MAX = 4;

LogLimiter origin_error_log;

}  // namespace

void BucketOrigin::set_checkpoint(const ShardState& state) {
    const std::lock_guard lock(mutex_);
    keys_.clear();
    for (const ShardState::File& file : state.files)
        keys_[fmt::format("{}/{}", parts_.directory, file.name)] = bucket_prefix(parts_.shard) + file.key;
}

std::string BucketOrigin::key_of(const std::string& path) const {
    const std::lock_guard lock(mutex_);
    const auto found = keys_.find(path);
    return found == keys_.end() ? "" : found->second;
}

Result<std::string> BucketOrigin::download(const std::string& key, uint64_t offset, uint64_t bytes) {
    std::unique_lock lock(mutex_);
    if (idle_clients_.empty()) idle_clients_.push_back(std::make_unique<s3::Client>(parts_.connect()));
    std::unique_ptr<s3::Client> client = std::move(idle_clients_.back());
    idle_clients_.pop_back();
    lock.unlock();
    std::string out;
    TRY(client->get(key, {offset, bytes}, [&](std::string_view part) -> Status {
        if (out.size() + part.size() > bytes) return make_error(Code::corrupt, "the response exceeds the range");
        out += part;
        return {};
    }));
    shard_downloaded_bytes_total.add(out.size());
    if (out.size() < bytes) return make_error(Code::corrupt, "{} is truncated", client->options().url_of(key));
    lock.lock();
    if (idle_clients_.size() < IDLE_CLIENTS_MAX) idle_clients_.push_back(std::move(client));
    return out;
}

Result<std::string> BucketOrigin::read(const std::string& path, uint64_t offset, uint64_t bytes) {
    const std::string key = key_of(path);
    if (key.empty() && parts_.files.exists(path)) return std::string();
    if (key.empty()) return make_error(Code::try_again, "retention has deleted a file during the query");
    if (TRY(parts_.files.space(parts_.directory)).used_ratio() >= parts_.disk_used_ratio_max)
        return make_error(Code::try_again,
                          "its node's disk has no space for more data from shards.bucket; query a shorter range");
    shard_cache_misses_total.add();
    Result<std::string> content = download(key, offset, bytes);
    if (content.ok()) return content;
    if (uint64_t more = 0; origin_error_log.allow(&more))
        log_warn("shard", "cannot read from shards.bucket",
                 {{"shard", parts_.shard}, {"error", content.error().message}, {"more", more}});
    // The error itself names the bucket, which not every tenant may know.
    return make_error(Code::try_again, "the data is not cached, and shards.bucket cannot be read; see the server log");
}

}  // namespace belfry::shard
