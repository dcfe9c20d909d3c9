#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

namespace belfry::codec {

/// What one LZ4 frame holds; `too_large` past `bytes_max`.
[[nodiscard]] Result<std::string> decompress_lz4(std::string_view bytes, size_t bytes_max);

/// Appends one LZ4 block, which has no frame and does not record its decompressed size. `bytes` is smaller than 2 GB.
void compress_lz4_block(std::string_view bytes, std::string& out);
/// Replaces `out`. `corrupt` unless the block decompresses to exactly `size_bytes`.
[[nodiscard]] Status decompress_lz4_block(std::string_view block, size_t size_bytes, std::string& out);

}  // namespace belfry::codec
