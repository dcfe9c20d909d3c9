#pragma once

#include "base/file.h"

#include <string>

namespace belfry::journal {

/// A second log with all that this one has, by other names of its files; only the last segment is copied. Nothing is written or
/// reclaimed meanwhile, that segment has no blocks, and the log keeps no spares: it would write over their files.
[[nodiscard]] Status link_log(FileSystem& files, const std::string& from, const std::string& to);

}  // namespace belfry::journal
