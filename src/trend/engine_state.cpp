#include "base/bytes.h"
#include "base/hash.h"
#include "trend/engine.h"
#include "trend/state_format.h"

namespace belfry::trend {
namespace {

constexpr size_t SUM_BYTES = 4;
constexpr uint64_t WRITTEN = 1;
constexpr uint64_t MIGRATED = 2;

void save_counts(const Counts& counts, std::string& out) {
    put_varint(out, counts.cells.size());
    for (const uint64_t cell : counts.cells)
        put_varint(out, cell);
    counts.sketch.save(out);
    counts.adjustment.excluded.save(out);
    put_zigzag(out, static_cast<int64_t>(counts.adjustment.errors));
}

bool load_counts(ByteReader& in, uint32_t version, Counts& counts) {
    uint64_t cells = 0;
    if (!in.varint(&cells) || cells > counts.cells.size()) return false;
    for (uint64_t i = 0; i < cells; ++i)  // an older program has fewer
        if (!in.varint(&counts.cells[i])) return false;
    if (version >= 2 && !counts.sketch.load(in)) return false;
    int64_t errors = 0;
    if (version >= 3 && (!counts.adjustment.excluded.load(in) || !in.zigzag64(&errors))) return false;
    counts.adjustment.errors = static_cast<uint64_t>(errors);
    return true;
}

void save_table(const RowTable& table, int64_t time_ms, std::string& out) {
    put_varint(out, table.family().number);
    put_varint(out, table.rows().size());
    for (const auto& [key, row] : table.rows()) {
        put_sized(out, key);
        put_zigzag(out, time_ms - row.changed_ms);
        put_varint(out, (row.written ? WRITTEN : 0) | (row.is_migrated ? MIGRATED : 0));
        if (row.is_migrated) put_zigzag(out, row.superseded_ms);
        save_counts(row, out);
        put_varint(out, row.late.size());
        for (const auto& [slot, counts] : row.late) {
            put_varint(out, slot);
            save_counts(counts, out);
        }
    }
}

bool load_table(ByteReader& in, uint32_t version, int64_t time_ms, RowTable& table) {
    uint64_t rows = 0;
    if (!in.varint(&rows)) return false;
    for (; rows > 0; --rows) {
        std::string_view stored;
        int64_t age_ms = 0;
        uint64_t flags = 0;
        if (!in.sized(&stored) || !in.zigzag64(&age_ms) || !in.varint(&flags)) return false;
        const std::string key = std::string(stored).append(version < 3 ? table.family().scope_labels : 0, '\0');
        if (!is_key(table.family(), key)) return false;
        Row& row = table.at(key);
        row.is_migrated = version < 3 || (flags & MIGRATED) != 0;
        if ((flags & MIGRATED) != 0 && !in.zigzag64(&row.superseded_ms)) return false;
        row.written = (flags & WRITTEN) != 0;
        if (__builtin_sub_overflow(time_ms, age_ms, &row.changed_ms)) return false;
        uint64_t slots = 0;
        if (!load_counts(in, version, row) || (version >= 2 && !in.varint(&slots))) return false;
        // Their scope is unknown, so they would appear in the service metrics as another service.
        if (version < 3 && &table.family() == &span_family()) exclude_from_requests(key, row);
        for (uint64_t slot = 0; slots > 0; --slots)
            if (!in.varint(&slot) || slot == 0 || slot > UINT32_MAX ||
                !load_counts(in, version, table.counts_of(row, static_cast<uint32_t>(slot))))
                return false;
    }
    return true;
}

}  // namespace

std::string TrendEngine::save(Position position, bool with_waiting_spans) const {
    std::string out(STATE_MAGIC);
    put_le(out, STATE_VERSION);
    put_varint(out, position.counted);
    put_varint(out, position.read_from);
    put_zigzag(out, time_ms_);
    put_zigzag(out, written_ms_);
    put_varint(out, tenants_.size());
    for (const auto& [name, tenant] : tenants_) {
        put_sized(out, name);
        put_varint(out, TABLE_COUNT);
        for (const RowTable* table : tenant.tables)
            save_table(*table, time_ms_, out);
    }
    put_varint(out, late_sequence_);
    dedup_.save(out);
    for (const auto& [name, tenant] : tenants_) {
        if (!with_waiting_spans || !tenant.graph.waits()) continue;
        put_sized(out, name);
        tenant.graph.save_waiting(out);
    }
    put_le(out, crc32c(out));
    return out;
}

Result<TrendEngine::Position> TrendEngine::load(std::string_view bytes) {
    constexpr size_t HEAD_BYTES = STATE_MAGIC.size() + sizeof STATE_VERSION;
    if (bytes.size() < HEAD_BYTES + SUM_BYTES || !bytes.starts_with(STATE_MAGIC))
        return make_error(Code::corrupt, "not a span metrics checkpoint");
    const auto version = get_le<uint32_t>(bytes.data() + STATE_MAGIC.size());
    if (version == 0 || version > STATE_VERSION)
        return make_error(Code::invalid, "the checkpoint has format version {}, but this release reads 1 to {}",
                          version, STATE_VERSION);
    const size_t sum_at = bytes.size() - SUM_BYTES;
    if (get_le<uint32_t>(bytes.data() + sum_at) != crc32c(bytes.substr(0, sum_at)))
        return make_error(Code::corrupt, "checksum mismatch");
    Position position;
    if (read(bytes.substr(HEAD_BYTES, sum_at - HEAD_BYTES), version, position)) return position;
    clear();
    return make_error(Code::corrupt, "malformed span metrics checkpoint");
}

bool TrendEngine::read(std::string_view body, uint32_t version, Position& position) {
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
            if (!in.varint(&family) || family >= TABLE_COUNT) return false;
            if (!load_table(in, version, time_ms_, *tenant(name).tables[family])) return false;
        }
    }
    if (version >= 2 && (!in.varint(&late_sequence_) || !dedup_.load(in))) return false;
    for (std::string_view name; !in.done();)
        if (!in.sized(&name) || !tenant(name).graph.load_waiting(in, version)) return false;
    return true;
}

}  // namespace belfry::trend
