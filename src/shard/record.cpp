#include "shard/record.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/lz4.h"

namespace belfry::shard {

constexpr size_t SHARD_RECORD_HEADER_BYTES = 2;
constexpr uint8_t HAS_LEADER_MARK = 0x80;

Result<RecordView> parse_record(std::string_view bytes) {
    if (bytes.size() < SHARD_RECORD_HEADER_BYTES || bytes[0] != SHARD_RECORD_VERSION ||
        (static_cast<uint8_t>(bytes[1]) & ~HAS_LEADER_MARK) > static_cast<uint8_t>(RecordKind::probe))
        return make_error(
            Code::corrupt,
            "the record was written by another program, or by a newer version of Belfry (if so, upgrade this node)");
    const auto kind = static_cast<uint8_t>(bytes[1]);
    RecordView out{static_cast<RecordKind>(kind & ~HAS_LEADER_MARK), bytes.substr(SHARD_RECORD_HEADER_BYTES)};
    if ((kind & HAS_LEADER_MARK) == 0) return out;
    if (!ByteReader(out.payload).le(&out.leader.emplace())) return make_error(Code::corrupt, "the record is truncated");
    out.payload.remove_prefix(sizeof(LeaderMark));
    return out;
}

void add_leader_mark(Piece& piece, const LeaderMark& mark) {
    std::string encoded;
    put_le(encoded, mark);
    piece.bytes[1] = static_cast<char>(piece.bytes[1] | HAS_LEADER_MARK);
    piece.bytes.insert(SHARD_RECORD_HEADER_BYTES, encoded);
}

Piece::Piece(uint32_t to, RecordKind kind, std::string_view payload)
    : shard(to), bytes{static_cast<char>(SHARD_RECORD_VERSION), static_cast<char>(kind)} {
    bytes += payload;
}

void compress_samples(Piece& piece) {
    const RecordView record = *parse_record(piece.bytes);
    if (record.kind != RecordKind::samples) return;
    Piece compressed(piece.shard, RecordKind::compressed_samples, "");
    if (record.leader) add_leader_mark(compressed, *record.leader);
    put_le(compressed.bytes, narrow<uint32_t>(record.payload.size()));
    codec::compress_lz4_block(record.payload, compressed.bytes);
    if (compressed.bytes.size() < piece.bytes.size()) piece.bytes = compressed.bytes;
}

Result<std::string_view> samples_of(const RecordView& record, std::string& buffer) {
    if (record.kind == RecordKind::samples) return record.payload;
    if (record.payload.size() < sizeof(uint32_t)) return make_error(Code::corrupt, "the record is truncated");
    TRY(codec::decompress_lz4_block(record.payload.substr(sizeof(uint32_t)), get_le<uint32_t>(record.payload.data()),
                                    buffer));
    return std::string_view(buffer);
}

uint64_t expanded_bytes(std::string_view record) {
    const Result<RecordView> view = parse_record(record);
    if (!view.ok() || view->kind != RecordKind::compressed_samples || view->payload.size() < sizeof(uint32_t))
        return record.size();
    return record.size() - view->payload.size() + get_le<uint32_t>(view->payload.data());
}

Status check_request_bytes(uint64_t bytes) {
    if (bytes <= REQUEST_BYTES_MAX) return {};
    return make_error(Code::too_large, "the request expands to more than {} MiB for the shards; send smaller batches",
                      REQUEST_BYTES_MAX >> 20);
}

Pieces to_all_shards(uint32_t count, RecordKind kind, std::string_view payload) {
    Pieces out;
    for (uint32_t shard = 0; shard < count; ++shard)
        out.emplace_back(shard, kind, payload);
    return out;
}

uint32_t shard_of_key(std::string_view tenant, std::string_view key, uint32_t count) {
    return static_cast<uint32_t>(hash64(key, hash64(tenant)) % count);
}

uint32_t shard_of_trace(std::string_view tenant, const model::TraceId& id, uint32_t count) {
    return shard_of_key(tenant, {reinterpret_cast<const char*>(id.data()), id.size()}, count);
}

}  // namespace belfry::shard
