#pragma once

#include <cstdint>

namespace belfry::ingest::files {

// A writer that maps its log into memory, or preallocates it, leaves NUL bytes at the end and overwrites them later. These
// functions find where that padding starts. `size` is the size of the file.

/// The offset after the last byte that is not NUL; `size` if the file cannot be read. Searches backward and skips holes.
[[nodiscard]] uint64_t find_padding(int fd, uint64_t size);
/// The same for a file whose padding started at `from` when it was last polled. Reads only what was written since.
[[nodiscard]] uint64_t follow_padding(int fd, uint64_t from, uint64_t size);

}  // namespace belfry::ingest::files
