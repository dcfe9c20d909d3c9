#pragma once

#include <span>
#include <string_view>

namespace belfry::capture {

/// The script, module, JAR file or main class that an interpreter runs, without its directory. Empty if the first argument is
/// not a known interpreter, or if the code is on the command line. Valid as long as the arguments.
[[nodiscard]] std::string_view interpreted_program(std::span<const std::string_view> arguments);

/// A process can make its command line its name, and names are neither redacted nor restricted.
[[nodiscard]] std::string_view without_arguments(std::string_view title);

}  // namespace belfry::capture
