// Input: a ChunkedReadResponse. It is also read as a raw response, and as a chunk of each encoding.
#include "codec/remote_read_stream.h"

#include "api/prometheus/remote_read_message.h"
#include "codec/prometheus_chunk_reader.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view input(reinterpret_cast<const char*>(data), size);
    const auto check_sample = [](model::Sample, const model::Histogram* histogram) {
        if (histogram == nullptr) return Status();
        size_t buckets = 0;
        for (const model::Histogram::Span& span : histogram->positive_spans)
            buckets += span.length;
        if (buckets != histogram->positive_buckets.size()) __builtin_trap();
        return Status();
    };
    const auto visit = [&](const codec::ChunkedSeries& series) {
        for (const codec::ChunkedSeries::Chunk& chunk : series.chunks)
            (void)codec::read_prometheus_chunk(chunk.encoding, chunk.bytes, check_sample);
        return Status();
    };
    (void)visit({.chunks = {{1, input}, {2, input}, {3, input}}});
    if (codec::RemoteReadStream raw; raw.add(input, visit).ok()) (void)raw.finish();

    std::string frame;
    api::append_read_frame(frame, input);
    codec::RemoteReadStream stream;
    const size_t half = frame.size() / 2;
    if (!stream.add(frame.substr(0, half), visit).ok() || stream.finish().ok()) __builtin_trap();
    if (stream.add(frame.substr(half), visit).ok() && !stream.finish().ok()) __builtin_trap();
    return 0;
}
