#include "codec/lz4.h"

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

}  // namespace belfry::codec
