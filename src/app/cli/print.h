#pragma once

#include <string>
#include <string_view>

namespace belfry::app {

/// `text` with control characters, and those that change the direction of writing, escaped as \u001b, which means the
/// same inside JSON. Line feeds and tabs stay when `lines` is set. Labels, names and reasons come from others and could
/// otherwise send commands to the terminal.
[[nodiscard]] std::string printable(std::string_view text, bool lines);

/// A log line for a terminal: like `printable`, but color codes are removed, and further lines are indented so that they cannot
/// pass for log lines of their own.
[[nodiscard]] std::string printable_log_line(std::string_view text);

}  // namespace belfry::app
