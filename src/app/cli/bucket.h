#pragma once

#include "app/backup/shard_objects.h"
#include "app/cli/remote.h"
#include "base/result.h"
#include "config/flags.h"
#include "s3/client.h"

#include <memory>

namespace belfry::app {

/// The bucket that `line.file` names, with the `--s3-` flags and AWS's environment variables. Sends no request yet.
[[nodiscard]] Result<std::unique_ptr<s3::Client>> open_bucket(const config::CommandLine& line);
/// Another one with the same flags.
[[nodiscard]] Result<std::unique_ptr<s3::Client>> open_bucket(const config::CommandLine& line, const std::string& url);
/// The shards of a running server. `remote` outlives the result.
[[nodiscard]] Result<ShardSource> open_shards(const Remote& remote);
/// Only a bucket holds several backups, so `--backup` is wrong usage with any other source.
[[nodiscard]] Status check_backup_id_flag(const config::CommandLine& line);

}  // namespace belfry::app
