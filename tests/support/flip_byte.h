#pragma once

#include "base/file.h"

#include <string>

namespace belfry::tests {

/// Corrupts one byte of a file on disk. A second call restores it.
inline void flip_byte(const std::string& path, uint64_t offset, int bits = 0x10) {
    const auto file = real_file_system().open(path, OpenMode::write).value();
    char byte = 0;
    read_exactly(*file, &byte, 1, offset).value();
    byte = static_cast<char>(byte ^ bits);
    write_all(*file, std::string_view(&byte, 1), offset).value();
}

}  // namespace belfry::tests
