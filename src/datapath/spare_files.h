#pragma once

#include "base/result.h"
#include "datapath/layout.h"

#include <cstdint>

namespace belfry::datapath {

/// Allocates the missing spare files (base/disk_reserve.h) that a startup, retention and a deletion need on a full disk. Does
/// nothing while space is short. `wal_reserve_bytes` scales the ballast; 0 disables all spare files.
[[nodiscard]] Status allocate_spare_files(const Layout& data, uint64_t wal_reserve_bytes);

}  // namespace belfry::datapath
