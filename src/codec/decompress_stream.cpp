#include "codec/decompress_stream.h"

#include <bzlib.h>
#include <lzma.h>
#include <zlib.h>
#include <zstd.h>

namespace belfry::codec {
namespace {

constexpr int ZSTD_WINDOW_LOG_MAX = 23;  // RFC 8878 asks decoders for 8 MiB
constexpr int GZIP_WINDOW = 15 + 16;
constexpr int ZLIB_WINDOW = 15;
constexpr int RAW_DEFLATE_WINDOW = -15;
constexpr uint64_t XZ_MEMORY_BYTES_MAX = 66UL << 20;  // what `xz -9` wrote takes 65 MiB
constexpr size_t STEP_BYTES = 256UL << 10;

// HTTP's "deflate" is the zlib format, but some senders leave its header out.
bool has_zlib_header(std::string_view bytes) {
    const auto first = static_cast<uint8_t>(bytes[0]);
    return bytes.size() < 2 || ((first & 15) == 8 && (first * 256 + static_cast<uint8_t>(bytes[1])) % 31 == 0);
}

Error no_memory(Coding coding) {
    return make_error(Code::internal, "{}: out of memory", to_string(coding));
}

}  // namespace

/// What a library knows of a body.
struct DecompressStream::Decoder {
    Decoder() = default;
    virtual ~Decoder() = default;
    Decoder(const Decoder&) = delete;
    Decoder& operator=(const Decoder&) = delete;

    /// `bytes`: the first of the body.
    virtual Status start(std::string_view bytes) = 0;
    /// One step into `room`; how many bytes it wrote.
    virtual Result<size_t> step(std::string_view& bytes, char* room, size_t size) = 0;

    bool whole = true;  // between two members or frames, and before the first
};

namespace {

using Decoder = DecompressStream::Decoder;

struct Inflater final : Decoder {
    const Coding coding;
    z_stream zlib{};
    bool open = false;
    bool has_member = false;

    explicit Inflater(Coding c) : coding(c) {}
    ~Inflater() override {
        if (open) inflateEnd(&zlib);
    }
    Status start(std::string_view bytes) override {
        const int window = coding == Coding::gzip   ? GZIP_WINDOW
                           : has_zlib_header(bytes) ? ZLIB_WINDOW
                                                    : RAW_DEFLATE_WINDOW;
        open = inflateInit2(&zlib, window) == Z_OK;
        return open ? Status() : no_memory(coding);
    }
    Result<size_t> step(std::string_view& bytes, char* room, size_t size) override {
        if (whole && has_member && coding == Coding::gzip) {  // like gzip, ignore zero padding after a member
            bytes.remove_prefix(std::min(bytes.find_first_not_of('\0'), bytes.size()));
            if (bytes.empty()) return size_t{0};
        }
        has_member = true;
        zlib.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
        zlib.avail_in = static_cast<uInt>(std::min<size_t>(bytes.size(), 1U << 30));
        const uInt before = zlib.avail_in;
        zlib.next_out = reinterpret_cast<Bytef*>(room);
        zlib.avail_out = static_cast<uInt>(size);
        const int rc = ::inflate(&zlib, Z_NO_FLUSH);
        bytes.remove_prefix(before - zlib.avail_in);
        whole = rc == Z_STREAM_END;
        if (whole) {
            // a gzip body may be several members after one another
            if (!bytes.empty() && coding != Coding::gzip)
                return make_error(Code::invalid, "{} body has {} trailing bytes", to_string(coding), bytes.size());
            inflateReset(&zlib);
        } else if (rc != Z_OK && rc != Z_BUF_ERROR) {
            return make_error(Code::invalid, "{} body: {}", to_string(coding),
                              zlib.msg != nullptr ? zlib.msg : "malformed");
        }
        return size - zlib.avail_out;
    }
};

struct Unzstd final : Decoder {
    ZSTD_DCtx* context = nullptr;

    ~Unzstd() override { ZSTD_freeDCtx(context); }
    Status start(std::string_view /*bytes*/) override {
        context = ZSTD_createDCtx();
        if (context == nullptr) return no_memory(Coding::zstd);
        ZSTD_DCtx_setParameter(context, ZSTD_d_windowLogMax, ZSTD_WINDOW_LOG_MAX);
        return {};
    }
    Result<size_t> step(std::string_view& bytes, char* room, size_t size) override {
        ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
        ZSTD_outBuffer to{room, size, 0};
        const size_t hint = ZSTD_decompressStream(context, &to, &in);
        if (ZSTD_isError(hint) != 0) return make_error(Code::invalid, "zstd body: {}", ZSTD_getErrorName(hint));
        bytes.remove_prefix(in.pos);
        whole = hint == 0;
        return to.pos;
    }
};

struct Unxz final : Decoder {
    lzma_stream xz = LZMA_STREAM_INIT;

    ~Unxz() override { lzma_end(&xz); }
    Status start(std::string_view /*bytes*/) override {
        if (lzma_stream_decoder(&xz, XZ_MEMORY_BYTES_MAX, 0) != LZMA_OK) return no_memory(Coding::xz);
        return {};
    }
    Result<size_t> step(std::string_view& bytes, char* room, size_t size) override {
        if (std::exchange(whole, false) && xz.total_in > 0) {
            // behind a stream there may be zeros, then another one
            bytes.remove_prefix(std::min(bytes.find_first_not_of('\0'), bytes.size()));
            whole = bytes.empty();
            if (whole) return 0;
            TRY(start(bytes));
        }
        xz.next_in = reinterpret_cast<const uint8_t*>(bytes.data());
        xz.avail_in = bytes.size();
        xz.next_out = reinterpret_cast<uint8_t*>(room);
        xz.avail_out = size;
        const lzma_ret rc = lzma_code(&xz, LZMA_RUN);
        bytes.remove_prefix(bytes.size() - xz.avail_in);
        whole = rc == LZMA_STREAM_END;
        switch (rc) {
            case LZMA_OK:
            case LZMA_STREAM_END:
            case LZMA_BUF_ERROR: return size - xz.avail_out;  // the last: more input is needed
            case LZMA_MEM_ERROR: return no_memory(Coding::xz);
            case LZMA_MEMLIMIT_ERROR:
                return make_error(Code::invalid, "xz body needs {} MiB of memory to decompress; the limit is {} MiB",
                                  lzma_memusage(&xz) >> 20, XZ_MEMORY_BYTES_MAX >> 20);
            case LZMA_OPTIONS_ERROR: return make_error(Code::invalid, "xz body: unsupported filter");
            default: return make_error(Code::invalid, "xz body: malformed");
        }
    }
};

struct Unbzip2 final : Decoder {
    bz_stream bzip2{};
    bool open = false;

    ~Unbzip2() override { close(); }
    void close() {
        if (std::exchange(open, false)) BZ2_bzDecompressEnd(&bzip2);
    }
    Status start(std::string_view /*bytes*/) override {
        open = BZ2_bzDecompressInit(&bzip2, 0, 0) == BZ_OK;
        return open ? Status() : no_memory(Coding::bzip2);
    }
    Result<size_t> step(std::string_view& bytes, char* room, size_t size) override {
        if (!open) TRY(start(bytes));  // another stream behind the one before
        bzip2.next_in = const_cast<char*>(bytes.data());
        bzip2.avail_in = static_cast<unsigned>(std::min<size_t>(bytes.size(), 1U << 30));
        const unsigned before = bzip2.avail_in;
        bzip2.next_out = room;
        bzip2.avail_out = static_cast<unsigned>(size);
        const int rc = BZ2_bzDecompress(&bzip2);
        bytes.remove_prefix(before - bzip2.avail_in);
        whole = rc == BZ_STREAM_END;
        if (whole) close();
        if (rc == BZ_MEM_ERROR) return no_memory(Coding::bzip2);
        if (rc != BZ_OK && rc != BZ_STREAM_END) return make_error(Code::invalid, "bzip2 body: malformed");
        return size - bzip2.avail_out;
    }
};

std::unique_ptr<Decoder> decoder_of(Coding coding) {
    switch (coding) {
        case Coding::gzip:
        case Coding::deflate: return std::make_unique<Inflater>(coding);
        case Coding::zstd: return std::make_unique<Unzstd>();
        case Coding::xz: return std::make_unique<Unxz>();
        case Coding::bzip2: return std::make_unique<Unbzip2>();
        case Coding::identity:
        case Coding::snappy: break;
    }
    return nullptr;
}

}  // namespace

DecompressStream::DecompressStream(Coding coding) : coding_(coding), decoder_(decoder_of(coding)) {
    INVARIANT(can_read(coding), "snappy block format does not support streaming decompression");
}

DecompressStream::~DecompressStream() = default;

Result<bool> DecompressStream::read(std::string_view& bytes, size_t out_bytes, std::string& out) {
    if (!decoder_) {
        const size_t count = out.size() < out_bytes ? std::min(bytes.size(), out_bytes - out.size()) : 0;
        out.append(bytes.substr(0, count));
        bytes.remove_prefix(count);
        return bytes.empty();
    }
    if (!has_begun_) {
        if (bytes.empty()) return true;
        TRY(decoder_->start(bytes));
        has_begun_ = true;
    }
    while (out.size() < out_bytes) {
        // between two members there is no output left, and inflate would report an error without input
        if (bytes.empty() && decoder_->whole) return true;
        const size_t used = out.size();
        const size_t room = std::min(STEP_BYTES, out_bytes - used);
        out.resize(used + room);
        const Result<size_t> step = decoder_->step(bytes, out.data() + used, room);
        out.resize(used + (step.ok() ? *step : 0));
        if (!step.ok()) return step.error();
        if (bytes.empty() && *step < room) return true;
    }
    return false;
}

Status DecompressStream::finish() const {
    const bool is_whole = !decoder_ || decoder_->whole;
    return is_whole ? Status() : make_error(Code::invalid, "{} body is truncated", to_string(coding_));
}

}  // namespace belfry::codec
