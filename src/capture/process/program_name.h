#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace belfry::capture {

inline constexpr size_t PROCESS_NAME_BYTES_MAX = 15;  // the kernel truncates longer names

/// Whether a process name is that of an interpreter, or can be the beginning of a title.
[[nodiscard]] bool may_run_script(std::string_view name);

/// The script, module, JAR file or main class that an interpreter runs, without its directory. Empty if the first argument is
/// not a known interpreter, or if the code is on the command line. Valid as long as the arguments.
/// If the process `name` shows that a script has replaced the arguments with a title, the first word of that.
[[nodiscard]] std::string_view interpreted_program(std::span<const std::string_view> arguments,
                                                   std::string_view name = {});

/// The process that `pid` is named after: itself, or the application that started it as a worker of Python's multiprocessing.
[[nodiscard]] uint32_t application_pid(uint32_t pid, std::string arguments, const std::string& proc = "/proc");

/// A process can make its command line its name, and names are neither redacted nor restricted.
[[nodiscard]] std::string_view without_arguments(std::string_view title);

}  // namespace belfry::capture
