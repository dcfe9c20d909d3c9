#pragma once

#include "s3/client.h"

#include <optional>

// Objects that keep a server from using shards that its catalog does not describe. Operators override them by deleting them.

namespace belfry::shard {

inline constexpr const char* INSTALLATION_KEY = "shards/installation";
inline constexpr const char* RETENTION_KEY = "shards/retention";
inline constexpr const char* FINAL_ADOPTION_KEY = "shards/adopted/final";

/// Fails if the bucket belongs to another cluster or server, or if `node` could not write checkpoints to it.
/// `previous`: this node's identity before it created a cluster.
/// A takeover also fails if `retention`, a line per setting, is not its predecessor's, because it could delete what no backup has.
[[nodiscard]] Status claim_bucket(s3::Client& bucket,
                                  uint64_t node,
                                  const std::string& installation,
                                  const std::string& previous,
                                  const std::string& retention);
/// Whether it has no object of any shard, and no marker.
[[nodiscard]] Result<bool> is_unused(s3::Client& bucket);

/// The ID of the completed adoption. Only a server that has canceled it may replace it.
[[nodiscard]] Result<std::optional<int64_t>> read_final_adoption(s3::Client& bucket);
[[nodiscard]] Status write_final_adoption(s3::Client& bucket, int64_t id);

/// Proves that this node can write to the bucket, with conditions.
[[nodiscard]] Status probe_bucket(s3::Client& bucket, uint64_t node);

}  // namespace belfry::shard
