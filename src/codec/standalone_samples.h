#pragma once

#include "codec/compress.h"
#include "codec/metric_record.h"

namespace belfry::codec {

// An agent's record of topic `metrics`. It defines every series that it refers to, so its IDs mean nothing outside of it:
//
//   u8 version = 129 | a metric record of version 1 (metric_record.h), compressed with zstd

inline constexpr char STANDALONE_SAMPLES_VERSION = '\x81';

[[nodiscard]] inline bool is_standalone_samples(std::string_view bytes) {
    return bytes.starts_with(STANDALONE_SAMPLES_VERSION);
}

[[nodiscard]] inline std::string encode_standalone_samples(const model::MetricBatch& batch) {
    std::string plain;
    encode_metric_record(batch, plain);
    return STANDALONE_SAMPLES_VERSION + compress(Coding::zstd, plain);
}

/// Reads a record of either version.
[[nodiscard]] inline Status decode_any_metric_record(std::string_view bytes, model::MetricBatch& batch) {
    if (!is_standalone_samples(bytes)) return decode_metric_record(bytes, batch);
    constexpr uint64_t BYTES_MAX = 1ULL << 30;
    const std::string plain =
        TRY(decompress(Coding::zstd, bytes.substr(1), {.bytes_max = BYTES_MAX, .ratio_free_bytes = BYTES_MAX}));
    return decode_metric_record(plain, batch);
}

}  // namespace belfry::codec
