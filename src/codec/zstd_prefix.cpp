#include "codec/zstd_prefix.h"

#include "base/request_budget.h"

#include <zstd.h>

#include <memory>

namespace belfry::codec {

std::string compress_with_prefix(std::string_view bytes, std::string_view prefix) {
    const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
    ZSTD_CCtx_refPrefix(context.get(), prefix.data(), prefix.size());
    std::string out(ZSTD_compressBound(bytes.size()), '\0');
    const size_t size = ZSTD_compress2(context.get(), out.data(), out.size(), bytes.data(), bytes.size());
    INVARIANT(ZSTD_isError(size) == 0, "the buffer has the size of the worst case");
    out.resize(size);
    return out;
}

Result<std::string> decompress_with_prefix(std::string_view frame, std::string_view prefix, uint64_t bytes_max) {
    const uint64_t size = ZSTD_getFrameContentSize(frame.data(), frame.size());
    if (size == ZSTD_CONTENTSIZE_UNKNOWN || size == ZSTD_CONTENTSIZE_ERROR)
        return make_error(Code::invalid, "not a zstd frame with a content size");
    if (size > bytes_max) return make_error(Code::too_large, "the decompressed body exceeds {} bytes", bytes_max);
    TRY(check_request_memory(size));
    const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
    ZSTD_DCtx_refPrefix(context.get(), prefix.data(), prefix.size());
    std::string out(size, '\0');
    const size_t got = ZSTD_decompressDCtx(context.get(), out.data(), out.size(), frame.data(), frame.size());
    if (got != size) return make_error(Code::invalid, "zstd: {}", ZSTD_getErrorName(got));
    return out;
}

}  // namespace belfry::codec
