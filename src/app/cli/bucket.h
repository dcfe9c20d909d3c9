#pragma once

#include "base/result.h"
#include "config/flags.h"
#include "s3/client.h"

#include <memory>

namespace belfry::app {

/// The bucket that `line.file` names, with the `--s3-` flags and AWS's environment variables. Sends no request yet.
[[nodiscard]] Result<std::unique_ptr<s3::Client>> open_bucket(const config::CommandLine& line);
/// Only a bucket holds several backups, so `--backup` is wrong usage with any other source.
[[nodiscard]] Status check_backup_id_flag(const config::CommandLine& line);

}  // namespace belfry::app
