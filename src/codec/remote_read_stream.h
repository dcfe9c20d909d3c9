#pragma once

#include "base/result.h"
#include "model/labels.h"
#include "model/matcher.h"
#include "model/sample.h"

#include <functional>
#include <string>
#include <vector>

namespace belfry::codec {

// The client side of Prometheus's streamed remote read (prompb/remote.proto):
//
//   ReadRequest          1 queries* { 1 start  2 end, inclusive  3 matchers* { 1 type  2 name  3 value } }  2 response types*
//   frame                varint size | u32 big-endian CRC-32C | ChunkedReadResponse
//   ChunkedReadResponse  1 series* { 1 labels* { 1 name  2 value }  2 chunks* { 3 encoding  4 bytes } }

/// Not yet compressed.
[[nodiscard]] std::string encode_streamed_read_request(const model::Matchers& matchers, model::TimeRange range);

/// Views are valid during the call that gets it.
struct ChunkedSeries {
    struct Chunk {
        uint64_t encoding = 0;
        std::string_view bytes;
    };
    std::vector<model::Label> labels;
    std::vector<Chunk> chunks;
};

/// Splits a response into series as it arrives, buffering one frame. A long series is visited several times.
class RemoteReadStream {
  public:
    using Visit = std::function<Status(const ChunkedSeries& series)>;

    [[nodiscard]] Status add(std::string_view bytes, const Visit& visit);
    /// Fails if the response ended inside a frame.
    [[nodiscard]] Status finish() const;

  private:
    std::string pending_;
};

}  // namespace belfry::codec
