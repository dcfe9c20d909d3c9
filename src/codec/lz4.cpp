#include "codec/lz4.h"

#include "base/bytes.h"

#include <lz4.h>
#include <lz4frame.h>

#include <memory>

namespace belfry::codec {

Result<std::string> decompress_lz4(std::string_view bytes, size_t bytes_max) {
    LZ4F_dctx* made = nullptr;
    if (LZ4F_isError(LZ4F_createDecompressionContext(&made, LZ4F_VERSION)) != 0)
        return make_error(Code::internal, "LZ4: out of memory");
    const std::unique_ptr<LZ4F_dctx, decltype(&LZ4F_freeDecompressionContext)> context(made,
                                                                                       &LZ4F_freeDecompressionContext);
    std::string out;
    char room[64 << 10];
    size_t wanted = 1;
    while (!bytes.empty() && wanted != 0) {
        size_t taken = bytes.size();
        size_t made_bytes = sizeof room;
        wanted = LZ4F_decompress(context.get(), room, &made_bytes, bytes.data(), &taken, nullptr);
        if (LZ4F_isError(wanted) != 0) return make_error(Code::invalid, "LZ4: {}", LZ4F_getErrorName(wanted));
        if (out.size() + made_bytes > bytes_max) return make_error(Code::too_large, "more than {} bytes", bytes_max);
        out.append(room, made_bytes);
        bytes.remove_prefix(taken);
    }
    if (wanted != 0) return make_error(Code::invalid, "LZ4: truncated frame");
    return out;
}

void compress_lz4_block(std::string_view bytes, std::string& out) {
    const int size = narrow<int>(bytes.size());
    const int capacity = LZ4_compressBound(size);
    const size_t begin = out.size();
    out.resize(begin + static_cast<size_t>(capacity));
    const int written = LZ4_compress_default(bytes.data(), out.data() + begin, size, capacity);
    INVARIANT(written > 0, "a block fits its bound");
    out.resize(begin + static_cast<size_t>(written));
}

Status decompress_lz4_block(std::string_view block, size_t size_bytes, std::string& out) {
    constexpr size_t RATIO_MAX = 255;  // of the block format
    if (std::max(block.size(), size_bytes) > LZ4_MAX_INPUT_SIZE || size_bytes > block.size() * RATIO_MAX)
        return make_error(Code::corrupt, "LZ4: invalid block size");
    out.resize(size_bytes);
    const int size = static_cast<int>(size_bytes);
    if (LZ4_decompress_safe(block.data(), out.data(), static_cast<int>(block.size()), size) != size)
        return make_error(Code::corrupt, "LZ4: invalid block");
    return {};
}

}  // namespace belfry::codec
