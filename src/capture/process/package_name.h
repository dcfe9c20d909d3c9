#pragma once

#include "capture/process/host_files.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace belfry::capture {

/// A name for the application that `program` runs, where the program's own name is a poor one: the package name for an entry
/// point such as `index.js` or `gunicorn`, and a JAR file without its version. Otherwise `program`.
[[nodiscard]] std::string application_name(const HostPaths& paths,
                                           uint32_t pid,
                                           std::span<const std::string_view> arguments,
                                           std::string_view program);

/// The name in the text of a package.json, without its scope, or of a pyproject.toml. Empty if there is no valid one.
[[nodiscard]] std::string node_package_name(std::string_view manifest);
[[nodiscard]] std::string python_package_name(std::string_view manifest);

}  // namespace belfry::capture
