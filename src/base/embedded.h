#pragma once

#include <optional>
#include <string_view>
#include <vector>

namespace belfry {

/// A file that the build has embedded in the binary (`EMBEDDED` in config/build/build.mk).
struct EmbeddedFile {
    std::string_view name;  // without its directory
    std::string_view content;
};

/// Sorted by name.
[[nodiscard]] std::vector<EmbeddedFile> embedded_files();
[[nodiscard]] std::optional<std::string_view> embedded_file(std::string_view name);

}  // namespace belfry
