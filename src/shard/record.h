#pragma once

#include "base/result.h"
#include "model/span.h"
#include "shard/leader_fence.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::shard {

// A record of the Kafka topic: u8 version | u8 kind | payload
// If the kind's highest bit is set, a LeaderMark of 3 x 8 bytes precedes the payload.

inline constexpr uint8_t SHARD_RECORD_VERSION = 1;

enum class RecordKind : uint8_t {
    samples,             // cluster/forwarding/forwarded_samples.h
    sample_deletion,     // model::MetricDeletion, as in wire_types.h
    spans,               // a record of the WAL topic `spans`: spans, a blob or a deletion
    logs,                // a record of the WAL topic `logs`: lines or a deletion
    compressed_samples,  // u32 size | LZ4 block of a `samples` payload
    fenced_deletion,     // DeletionMark and a whole record that deletes, as in wire.h
    probe,               // padding of a WriteProbe
};

struct RecordView {
    RecordKind kind = RecordKind::samples;
    std::string_view payload;
    std::optional<LeaderMark> leader;
};
/// `corrupt` for an unknown version or kind.
[[nodiscard]] Result<RecordView> parse_record(std::string_view bytes);
[[nodiscard]] inline bool has_samples(const RecordView& record) {
    return record.kind == RecordKind::samples || record.kind == RecordKind::compressed_samples;
}
/// The uncompressed payload of a record that has samples. It refers to the record or to `buffer`.
[[nodiscard]] Result<std::string_view> samples_of(const RecordView& record, std::string& buffer);
/// The size of a record before `compress_samples`.
[[nodiscard]] uint64_t expanded_bytes(std::string_view record);

/// An encoded record and its destination.
struct Piece {
    Piece(uint32_t to, RecordKind kind, std::string_view payload);
    uint32_t shard;
    std::string bytes;
};
using Pieces = std::vector<Piece>;

void add_leader_mark(Piece& piece, const LeaderMark& mark);

/// Compresses a `samples` record if that makes it smaller. Spans and lines are compressed when they are encoded.
/// Kafka's compression would run on one thread per broker, with a fixed cost per batch that grows with the number of nodes.
void compress_samples(Piece& piece);

/// The size of the producer's queue.
inline constexpr uint64_t REQUEST_BYTES_MAX = 128 << 20;
/// `too_large` beyond that size, because no retry would fit.
[[nodiscard]] Status check_request_bytes(uint64_t bytes);

/// One copy for each of `count` shards.
[[nodiscard]] Pieces to_all_shards(uint32_t count, RecordKind kind, std::string_view payload);

/// The hash functions behind these decide where stored data is, so they must never change.
[[nodiscard]] uint32_t shard_of_key(std::string_view tenant, std::string_view key, uint32_t count);
[[nodiscard]] uint32_t shard_of_trace(std::string_view tenant, const model::TraceId& id, uint32_t count);

}  // namespace belfry::shard
