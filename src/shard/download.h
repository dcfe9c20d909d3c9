#pragma once

#include "base/file.h"
#include "s3/client.h"
#include "shard/shard_state.h"

namespace belfry::shard {

/// Atomically replaces `path` with a verified copy of a checkpoint's file. If the file has a usable stub, only that is downloaded.
[[nodiscard]] Status download_file(
    s3::Client& bucket, FileSystem& files, uint32_t shard, const ShardState::File& file, const std::string& path);

[[nodiscard]] Result<std::string> sha256_of_file(FileSystem& files, const std::string& path);

}  // namespace belfry::shard
