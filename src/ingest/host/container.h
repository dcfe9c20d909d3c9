#pragma once

#include "base/file.h"

#include <cstdlib>
#include <string_view>

namespace belfry::ingest::host {

/// Docker creates the file. Podman sets the variable; its /run/.containerenv is missing in a read-only container.
[[nodiscard]] inline bool runs_in_container() {
    return real_file_system().exists("/.dockerenv") || std::getenv("container") != nullptr;
}

/// The abbreviated form, which Docker and Podman use as the default host name.
[[nodiscard]] inline bool is_container_id(std::string_view name) {
    constexpr size_t DIGITS = 12;
    return name.size() == DIGITS && name.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace belfry::ingest::host
