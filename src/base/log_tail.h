#pragma once

#include "base/log.h"

#include <array>
#include <string>
#include <string_view>

namespace belfry {

// The newest 128 KiB of Belfry's own log, in a fixed buffer that a signal handler can read. Each line is a JSON object with "ms",
// "level", "folder", "msg" and "fields". The oldest line may be incomplete. Any thread.

void append_to_log_tail(const LogLine& line);
[[nodiscard]] std::string log_tail();
/// The older and the newer part. Async-signal-safe: it takes no lock, so a concurrent writer can damage the oldest lines.
[[nodiscard]] std::array<std::string_view, 2> log_tail_without_lock();

/// Where `save_log_tail` writes. The directory must exist.
void set_log_tail_file(std::string path);
/// Replaces that file if the log has grown. It ignores errors, because the same lines went to standard error.
void save_log_tail();

}  // namespace belfry
