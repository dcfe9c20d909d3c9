#include "base/bytes.h"
#include "base/hash.h"
#include "trend/engine.h"
#include "trend/state_format.h"

namespace belfry::trend {
namespace {

constexpr size_t SUM_BYTES = 4;
constexpr uint64_t WRITTEN = 1;

void save_table(const RowTable& table, int64_t time_ms, std::string& out) {
    put_varint(out, table.family().number);
    put_varint(out, table.rows().size());
    for (const auto& [key, row] : table.rows()) {
        put_sized(out, key);
        put_zigzag(out, time_ms - row.changed_ms);
        put_varint(out, row.written ? WRITTEN : 0);
        put_varint(out, row.cells.size());
        for (const uint64_t cell : row.cells)
            put_varint(out, cell);
    }
}

bool load_table(ByteReader& in, int64_t time_ms, RowTable& table) {
    uint64_t rows = 0;
    if (!in.varint(&rows)) return false;
    for (; rows > 0; --rows) {
        std::string_view key;
        int64_t age_ms = 0;
        uint64_t flags = 0;
        uint64_t cells = 0;
        if (!in.sized(&key) || !is_key(table.family(), key) || !in.zigzag64(&age_ms) || !in.varint(&flags) ||
            !in.varint(&cells) || cells > table.family().cells)
            return false;
        Row& row = table.at(key);
        row.written = (flags & WRITTEN) != 0;
        if (__builtin_sub_overflow(time_ms, age_ms, &row.changed_ms)) return false;
        for (uint64_t i = 0; i < cells; ++i)  // an older program has fewer
            if (!in.varint(&row.cells[i])) return false;
    }
    return true;
}

}  // namespace

std::string TrendEngine::save(Position position) const {
    std::string out(STATE_MAGIC);
    put_le(out, STATE_VERSION);
    put_varint(out, position.counted);
    put_varint(out, position.read_from);
    put_zigzag(out, time_ms_);
    put_zigzag(out, written_ms_);
    put_varint(out, tenants_.size());
    for (const auto& [name, tenant] : tenants_) {
        put_sized(out, name);
        put_varint(out, 2);
        save_table(tenant.spans.table(), time_ms_, out);
        save_table(tenant.graph.table(), time_ms_, out);
    }
    put_le(out, crc32c(out));
    return out;
}

Result<TrendEngine::Position> TrendEngine::load(std::string_view bytes) {
    constexpr size_t HEAD_BYTES = STATE_MAGIC.size() + sizeof STATE_VERSION;
    if (bytes.size() < HEAD_BYTES + SUM_BYTES || !bytes.starts_with(STATE_MAGIC))
        return make_error(Code::corrupt, "not a span metrics checkpoint");
    const auto version = get_le<uint32_t>(bytes.data() + STATE_MAGIC.size());
    if (version != STATE_VERSION)
        return make_error(Code::invalid, "the checkpoint has format version {}, but this release reads {}", version,
                          STATE_VERSION);
    const size_t sum_at = bytes.size() - SUM_BYTES;
    if (get_le<uint32_t>(bytes.data() + sum_at) != crc32c(bytes.substr(0, sum_at)))
        return make_error(Code::corrupt, "checksum mismatch");
    Position position;
    if (read(bytes.substr(HEAD_BYTES, sum_at - HEAD_BYTES), position)) return position;
    tenants_.clear();
    time_ms_ = written_ms_ = 0;
    return make_error(Code::corrupt, "malformed span metrics checkpoint");
}

bool TrendEngine::read(std::string_view body, Position& position) {
    ByteReader in(body);
    uint64_t count = 0;
    if (!in.varint(&position.counted) || !in.varint(&position.read_from) || !in.zigzag64(&time_ms_) ||
        !in.zigzag64(&written_ms_) || !in.varint(&count))
        return false;
    for (; count > 0; --count) {
        std::string_view name;
        uint64_t tables = 0;
        if (!in.sized(&name) || !in.varint(&tables)) return false;
        for (; tables > 0; --tables) {
            uint64_t family = 0;
            if (!in.varint(&family) || family > edge_family().number) return false;
            Tenant& to = tenant(name);
            RowTable& table = family == edge_family().number ? to.graph.table() : to.spans.table();
            if (!load_table(in, time_ms_, table)) return false;
        }
    }
    return in.done();
}

}  // namespace belfry::trend
