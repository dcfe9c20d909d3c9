#pragma once

#include "base/result.h"
#include "forward/destination_config.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::forward {

// The uplink protocol wraps a request of remote write, OTLP, Loki or the blob API. Integers are little-endian or LEB128.
//
//   request   u8 version = 1 | u8 `Protocol` | u64 dictionary ID | u64 stream ID | key sized | zstd frame
//
// An empty request is the handshake, which returns {"uplink": 1, "time_ms": ...}. Other responses are those of the wrapped
// protocol. The frame holds the wrapped message, except that remote write is rearranged into columns:
//
//   columns   labels sized | times sized | values sized | the fields of the WriteRequest that are not plain samples
//   labels    per series: varint bytes shared with the previous series | the other bytes sized
//   times     per series: varint samples | zigzag deltas, the first one from the previous series' first timestamp
//   values    per sample: varint (zigzag delta << 1) from the series' previous integer or 0, or varint 1 | f64
//
// Samples are compressed against a dictionary: the last DICTIONARY_BYTES of the columns of earlier requests. Its ID is its
// hash, or 0 without one. A response with DICTIONARY_HEADER says that the server has extended it; 412 says that it is unknown.

inline constexpr std::string_view UPLINK_PATH = "/api/v1/belfry/agents/data";
inline constexpr uint8_t UPLINK_VERSION = 1;
inline constexpr std::string_view DICTIONARY_HEADER = "belfry-dictionary";
inline constexpr size_t DICTIONARY_BYTES = 128 << 10;
inline constexpr int UNKNOWN_DICTIONARY_STATUS = 412;

struct Envelope {
    Protocol protocol = Protocol::remote_write;
    uint64_t dictionary_id = 0;
    uint64_t stream_id = 0;
    std::string_view key;  // identifies a retry within the stream; empty if storing the request twice is harmless
    std::string_view frame;
};
[[nodiscard]] std::string encode_envelope(const Envelope& envelope);
/// The result refers to `bytes`.
[[nodiscard]] Result<Envelope> decode_envelope(std::string_view bytes);

[[nodiscard]] std::string to_columns(std::string_view write_request);
/// `too_large` if the WriteRequest would exceed `bytes_max`.
[[nodiscard]] Result<std::string> from_columns(std::string_view columns, uint64_t bytes_max);

[[nodiscard]] uint64_t dictionary_id_of(std::string_view dictionary);
void extend_dictionary(std::string& dictionary, std::string_view columns);

}  // namespace belfry::forward
