#pragma once

#include "base/file.h"

#include <cstdlib>
#include <string>
#include <string_view>

namespace belfry::tests {

/// The content of tests/golden/NAME. Under `make golden`, the file is first replaced with `current`.
inline std::string golden_file(const std::string& name, std::string_view current) {
    const std::string path = "tests/golden/" + name;
    if (std::getenv("BELFRY_GOLDEN") != nullptr) {
        real_file_system().make_dirs(parent_dir(path)).value();
        write_file_atomically(real_file_system(), path, current).value();
    }
    return read_file(real_file_system(), path, 1 << 20).value();
}

}  // namespace belfry::tests
