#pragma once

#include "base/file.h"
#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry {

// A checksum at the end of a small text file. It is the CRC-32C of everything before its marker.
//
//   text   CONTENT "\ncrc32c=" 8 hex digits "\n"
//   json   a nonempty object whose last field is ,"crc32c":DECIMAL. A newline may follow the object.
//
// Earlier releases wrote no checksum, so a file without the marker is accepted. A marker with one wrong byte is corrupt.
enum class TextFormat { text, json };

[[nodiscard]] std::string add_checksum(std::string_view content, TextFormat format);
/// The content as it was before `add_checksum`. `damaged` on a mismatch.
[[nodiscard]] Result<std::string> strip_checksum(std::string_view bytes, TextFormat format);

/// Also reports a mismatch (base/corruption.h).
[[nodiscard]] Result<std::string> read_checksummed_file(FileSystem& files,
                                                        const std::string& path,
                                                        uint64_t limit_bytes,
                                                        TextFormat format);
/// Replaces the file atomically.
[[nodiscard]] Status write_checksummed_file(FileSystem& files,
                                            const std::string& path,
                                            std::string_view content,
                                            TextFormat format);

/// For small binary files whose last four bytes are the little-endian CRC-32C of the rest. `damaged` on a mismatch.
[[nodiscard]] Status check_trailing_crc(std::string_view bytes);

}  // namespace belfry
