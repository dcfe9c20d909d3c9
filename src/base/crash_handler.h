#pragma once

#include <string>
#include <string_view>

namespace belfry {

// Reports a fatal signal with a backtrace, then lets the signal end the process. A report contains no data of the process. Its first
// two lines are read at the next startup:
//
//   Belfry crashed: SIGSEGV
//   time: 2027-01-03T09:00:00Z

inline constexpr std::string_view CRASH_SIGNAL_PREFIX = "Belfry crashed: ";
inline constexpr std::string_view CRASH_TIME_PREFIX = "time: ";

/// Call it before the first thread starts. Does nothing in a sanitizer build, whose own handlers report more.
void install_crash_handler();

/// Saves the report as `stem`.txt, and the log tail as `stem`.log. The directory must exist. Main thread.
void set_crash_file_stem(const std::string& stem);
/// Writes the report to standard error as one JSON log line instead of as text.
void set_crash_output_json(bool json);
/// Explains the `abort` that this thread is about to call. `reason` must not contain telemetry or secrets.
void set_crash_reason(std::string_view reason);

}  // namespace belfry
