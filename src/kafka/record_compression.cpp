#include "kafka/record_compression.h"

#include "base/bytes.h"
#include "codec/compress.h"
#include "codec/lz4.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view SNAPPY_STREAM("\x82SNAPPY\0", 8);  // Java's clients send blocks behind it, others one block
constexpr size_t SNAPPY_HEAD_BYTES = 16;

Result<std::string> from_snappy(std::string_view bytes, const codec::DecompressLimits& limits) {
    if (!bytes.starts_with(SNAPPY_STREAM)) return codec::decompress(codec::Coding::snappy, bytes, limits);
    std::string out;
    bytes.remove_prefix(std::min(bytes.size(), SNAPPY_HEAD_BYTES));
    while (!bytes.empty()) {
        if (bytes.size() < 4 || get_be32(bytes.data()) > bytes.size() - 4)
            return make_error(Code::invalid, "a snappy block is truncated");
        const uint32_t size = get_be32(bytes.data());
        out += TRY(codec::decompress(codec::Coding::snappy, bytes.substr(4, size), limits));
        if (out.size() > limits.bytes_max)
            return make_error(Code::too_large, "more than {} bytes of records", limits.bytes_max);
        bytes.remove_prefix(4 + size);
    }
    return out;
}

}  // namespace

Result<std::string> decompress_records(int compression, std::string_view bytes, size_t bytes_max) {
    const codec::DecompressLimits limits{.bytes_max = bytes_max, .ratio_max = UINT64_MAX};
    switch (compression) {
        case 1: return codec::decompress(codec::Coding::gzip, bytes, limits);
        case 2: return from_snappy(bytes, limits);
        case 3: return codec::decompress_lz4(bytes, bytes_max);
        case 4: return codec::decompress(codec::Coding::zstd, bytes, limits);
        default: return make_error(Code::invalid, "unknown compression codec {}", compression);
    }
}

}  // namespace belfry::kafka
