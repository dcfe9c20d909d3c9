#pragma once

#include <span>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Joins the arguments with spaces, and replaces the values of options that only the program identifies as credentials,
/// as in `mysql -pX` and `curl -u ann:X`. The program can follow a wrapper such as `sudo`, or be in a shell command.
[[nodiscard]] std::string join_without_secrets(std::span<const std::string_view> arguments);

}  // namespace belfry::capture
