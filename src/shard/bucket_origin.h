#pragma once

#include "s3/client.h"
#include "shard/download_breaker.h"
#include "shard/shard_state.h"
#include "store/kv/cached_file.h"

#include <map>
#include <memory>
#include <mutex>
#include <set>

namespace belfry::shard {

/// Reads the missing pages of a shard's files from the bucket. Any thread.
class BucketOrigin final : public kv::Origin {
  public:
    struct Parts {
        FileSystem& files;  // outlives this
        std::function<s3::Client()> connect;
        uint32_t shard = 0;
        std::string directory;           // of the shard's stores
        double disk_used_ratio_max = 1;  // from here on, nothing is downloaded
        std::shared_ptr<DownloadBreaker> breaker = std::make_shared<DownloadBreaker>(system_clock());
    };
    explicit BucketOrigin(Parts parts) : parts_(std::move(parts)) {}

    void set_checkpoint(const ShardState& state);
    /// Whether the checkpoint has the file at this local path.
    [[nodiscard]] bool has(const std::string& path) const { return find(path).has_value(); }
    [[nodiscard]] Result<std::string> read(const std::string& path, uint64_t offset, uint64_t bytes) override;
    [[nodiscard]] Status check_available() const override;
    [[nodiscard]] bool is_placeholder(const std::string& path) const override;
    [[nodiscard]] Status fetch_stub(const std::string& path) override;
    void note_corruption(const std::string& path) override;
    /// As `has`, unless its object is known to be corrupt: the local copy may then hold a repair.
    [[nodiscard]] bool has_intact(const std::string& path) const;
    /// `replace` uploads a corrupt object again, and returns whether it could.
    [[nodiscard]] Status replace_corrupt_objects(const std::function<Result<bool>(const ShardState::File&)>& replace);

  private:
    [[nodiscard]] std::optional<ShardState::File> find(const std::string& path) const;
    using Download = std::function<Status(s3::Client& bucket, const ShardState::File& file)>;
    [[nodiscard]] Status fetch(const std::string& path, const Download& download);

    const Parts parts_;
    mutable std::mutex mutex_;                            // guards everything below
    std::map<std::string, ShardState::File> checkpoint_;  // by local path
    std::set<std::string> corrupt_paths_;
    std::vector<std::unique_ptr<s3::Client>> idle_clients_;
};

}  // namespace belfry::shard
