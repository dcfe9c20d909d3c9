#include "shard/record.h"

#include "base/hash.h"

namespace belfry::shard {

Result<RecordView> parse_record(std::string_view bytes) {
    if (bytes.size() < 2 || bytes[0] != SHARD_RECORD_VERSION ||
        static_cast<uint8_t>(bytes[1]) > static_cast<uint8_t>(RecordKind::logs))
        return make_error(Code::corrupt, "the record was written by a newer version of Belfry, or by another program");
    return RecordView{static_cast<RecordKind>(bytes[1]), bytes.substr(2)};
}

Piece::Piece(uint32_t to, RecordKind kind, std::string_view payload)
    : shard(to), bytes{static_cast<char>(SHARD_RECORD_VERSION), static_cast<char>(kind)} {
    bytes += payload;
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
