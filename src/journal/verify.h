#pragma once

#include "base/corruption.h"
#include "base/file.h"
#include "base/result.h"

#include <string>

namespace belfry::journal {

// Checks of the files in a journal directory, without opening the journal. They change nothing. `damaged` describes the first
// mismatch, which a concurrent writer can also cause: repeat the call to confirm it. `pace` may be empty.

/// A segment, an archive or the archive manifest. At the end of an open segment, a bad block counts as an incomplete write unless
/// a later block proves that it had been synced.
[[nodiscard]] Status verify_segment(FileSystem& files, const std::string& path, const ReadPace& pace);
[[nodiscard]] Status verify_block_map(FileSystem& files, const std::string& path);

}  // namespace belfry::journal
