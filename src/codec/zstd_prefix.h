#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::codec {

/// A zstd frame that may refer to `prefix`, as if those bytes preceded it. The prefix may be empty.
[[nodiscard]] std::string compress_with_prefix(std::string_view bytes, std::string_view prefix);
/// `too_large` beyond `bytes_max`, and `invalid` for a damaged frame or another prefix.
[[nodiscard]] Result<std::string> decompress_with_prefix(std::string_view frame,
                                                         std::string_view prefix,
                                                         uint64_t bytes_max);

}  // namespace belfry::codec
