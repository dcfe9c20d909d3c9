// Any bytes as a shard's state object, a node's report, or the items and arguments of a read.
#include "base/checksummed_file.h"
#include "shard/directory.h"
#include "shard/shard_state.h"
#include "shard/wire_types.h"

using namespace belfry;

namespace {

/// What is accepted can be written and read again, and then stays the same.
template <typename T>
void check_shard_round_trip(std::string_view bytes) {
    T first;
    if (!shard::WireReader(bytes)(first)) return;
    const std::string written = shard::to_wire(first);
    T second;
    if (!shard::WireReader(written)(second) || shard::to_wire(second) != written) __builtin_trap();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    if (size > 2 && bytes.starts_with('{') && bytes.ends_with('}')) {
        const auto state = shard::ShardState::decode(add_checksum(bytes, TextFormat::json));
        for (const auto& file : state.ok() ? state->files : std::vector<shard::ShardState::File>())
            if (file.name.starts_with('/') || file.name.find("..") != std::string::npos) __builtin_trap();
    }
    static_cast<void>(shard::NodeReport::decode(bytes));
    check_shard_round_trip<model::SpanBatch>(bytes);
    check_shard_round_trip<model::TraceScan>(bytes);
    check_shard_round_trip<model::LogScan>(bytes);
    check_shard_round_trip<model::MetricDeletion>(bytes);
    check_shard_round_trip<query::SeriesExemplars>(bytes);
    model::SampleColumns samples;
    shard::WireReader{bytes}(samples);
    return 0;
}
