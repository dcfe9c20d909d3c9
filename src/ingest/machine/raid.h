#pragma once

#include "ingest/machine/readings.h"

namespace belfry::ingest::machine {

void parse_mdstat(std::string_view text, Readings& out);
/// `path` is /proc/mdstat.
[[nodiscard]] Status read_mdstat(const std::string& path, Readings& out);
/// `path` is /proc/spl/kstat/zfs.
[[nodiscard]] Status read_zfs(const std::string& path, Readings& out);
/// `path` is /sys/fs/btrfs.
[[nodiscard]] Status read_btrfs(const std::string& path, Readings& out);

}  // namespace belfry::ingest::machine
