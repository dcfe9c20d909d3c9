#include "codec/zstd_frames.h"

#include <zstd.h>

namespace belfry::codec {

ZstdWriter::ZstdWriter(int level) : context_(ZSTD_createCCtx()), level_(level) {
    INVARIANT(context_ != nullptr, "there is memory for a compression context");
}

ZstdWriter::~ZstdWriter() {
    ZSTD_freeCCtx(static_cast<ZSTD_CCtx*>(context_));
}

size_t ZstdWriter::append(std::string_view bytes, std::string& out) {
    const size_t before = out.size();
    out.resize(before + ZSTD_compressBound(bytes.size()));
    const size_t size = ZSTD_compressCCtx(static_cast<ZSTD_CCtx*>(context_), out.data() + before, out.size() - before,
                                          bytes.data(), bytes.size(), level_);
    INVARIANT(ZSTD_isError(size) == 0, "zstd has room by ZSTD_compressBound");
    out.resize(before + size);
    return size;
}

Status read_zstd_frames(std::string_view frames, size_t size, std::string& out) {
    out.resize(size);
    return read_zstd_frames(frames, out);
}

Status read_zstd_frames(std::string_view frames, std::span<char> out) {
    struct Free {
        void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
    };
    // Kept a thread: making one costs as much as a small column.
    thread_local const std::unique_ptr<ZSTD_DCtx, Free> context(ZSTD_createDCtx());
    if (!context) return make_error(Code::try_again, "zstd: out of memory");
    const size_t got = ZSTD_decompressDCtx(context.get(), out.data(), out.size(), frames.data(), frames.size());
    if (ZSTD_isError(got) != 0) return make_error(Code::corrupt, "zstd: {}", ZSTD_getErrorName(got));
    if (got != out.size()) return make_error(Code::corrupt, "column has {} bytes, expected {}", got, out.size());
    return {};
}

}  // namespace belfry::codec
