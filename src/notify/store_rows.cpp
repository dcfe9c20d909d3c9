#include "notify/store_rows.h"

#include "base/bytes.h"
#include "base/json.h"
#include "codec/alarm_record.h"

namespace belfry::notify {
namespace {

constexpr uint8_t VERSION = 1;
constexpr size_t CELL_BYTES = 8;  // about, of a number

int64_t sql_offset(uint64_t offset) {
    return offset == Delivery::NO_OFFSET ? -1 : static_cast<int64_t>(offset);
}

std::string notice_json(const Notice& notice) {
    JsonWriter json;
    json.begin_object().field("key", notice.key).field("repeat", notice.repeat).field("at_ms", notice.at_ms);
    if (notice.group) {
        json.field("group", notice.group->key).key("labels");
        codec::write_dimensions(json, notice.group->labels);
        if (!notice.group->alertmanager_key.empty()) json.field("alertmanager_key", notice.group->alertmanager_key);
    }
    json.end_object();
    return json.take();
}

std::string events_json(const Notice& notice) {
    model::AlarmBatch batch;
    batch.origin = "notify";
    for (const EventPtr& event : notice.events)
        batch.events.push_back(*event);
    return codec::encode_alarm_batch(batch);
}

/// What of a delivery may change.
struct Progress {
    DeliveryStatus status = DeliveryStatus::pending;
    uint32_t attempts = 0;
    int64_t next_ms = 0;
    int code = 0;
    const std::string& detail;
    int64_t took_ms = 0;
};

Cells delivery_cells(const Delivery& d, const Progress& progress) {
    const model::AlarmEvent& event = leading_event(*d.notice);
    return {d.id,
            sql_offset(d.offset),
            d.at_ms,
            d.tenant,
            event.alarm.id,
            event.alarm.name,
            d.notice->key,
            std::string(model::to_string(event.alarm.state)),
            d.method_id,
            d.method,
            d.type,
            std::string(to_string(progress.status)),
            static_cast<int64_t>(progress.attempts),
            progress.next_ms,
            static_cast<int64_t>(progress.code),
            progress.detail,
            progress.took_ms};
}

size_t bytes_of(const Cells& row) {
    size_t bytes = 0;
    for (const Cell& cell : row) {
        const auto* text = std::get_if<std::string>(&cell);
        bytes += text != nullptr ? text->size() : CELL_BYTES;
    }
    return bytes;
}
size_t bytes_of(const StateRow& row) {
    return row.key.size() + row.json.size();
}
size_t bytes_of(const std::string& text) {
    return text.size();
}
size_t bytes_of(int64_t /*id*/) {
    return CELL_BYTES;
}

void put(std::string& out, const Cells& row) {
    for (const Cell& cell : row) {
        const auto* text = std::get_if<std::string>(&cell);
        out += text != nullptr ? '\1' : '\0';
        if (text != nullptr)
            put_sized(out, *text);
        else
            put_zigzag(out, std::get<int64_t>(cell));
    }
}
void put(std::string& out, const StateRow& row) {
    put_sized(out, row.key);
    put_sized(out, row.json);
}
void put(std::string& out, const std::string& text) {
    put_sized(out, text);
}
void put(std::string& out, int64_t id) {
    put_zigzag(out, id);
}

template <typename Row>
void put_list(std::string& out, const std::vector<Row>& rows) {
    put_varint(out, rows.size());
    for (const Row& row : rows)
        put(out, row);
}

std::string encode(const StoreRows& rows) {
    std::string out(1, static_cast<char>(VERSION));
    put_list(out, rows.deliveries);
    put_list(out, rows.outbox);
    put_list(out, rows.done);
    for (const auto* states : {&rows.repeats, &rows.groups, &rows.hushed, &rows.memory})
        put_list(out, *states);
    put_list(out, rows.forgotten);
    put_varint(out, rows.position ? *rows.position + 1 : 0);
    put_zigzag(out, rows.next_id);
    return out;
}

bool read(ByteReader& in, std::string* text) {
    std::string_view bytes;
    if (!in.sized(&bytes)) return false;
    *text = std::string(bytes);
    return true;
}
bool read(ByteReader& in, StateRow* row) {
    return read(in, &row->key) && read(in, &row->json);
}
bool read(ByteReader& in, int64_t* id) {
    return in.zigzag64(id);
}
bool read(ByteReader& in, Cell* cell) {
    uint8_t kind = 0;
    if (!in.le(&kind) || kind > 1) return false;
    if (kind == 1) return read(in, &cell->emplace<std::string>());
    return in.zigzag64(&cell->emplace<int64_t>());
}

// Each row takes a byte at least, so a count is never beyond what is left.
template <typename Row>
bool read_list(ByteReader& in, std::vector<Row>* rows) {
    uint64_t count = 0;
    if (!in.varint(&count) || count > in.left()) return false;
    rows->resize(count);
    return std::all_of(rows->begin(), rows->end(), [&](Row& row) { return read(in, &row); });
}

bool read_table(ByteReader& in, size_t columns, std::vector<Cells>* rows) {
    uint64_t count = 0;
    if (!in.varint(&count) || count > in.left() / columns) return false;
    rows->assign(count, Cells(columns));
    for (Cells& row : *rows)
        for (Cell& cell : row)
            if (!read(in, &cell)) return false;
    return true;
}

}  // namespace

StoreRows rows_of(const StoreBatch& batch) {
    StoreRows out;
    for (const DeliveryPtr& d : batch.finished) {
        out.deliveries.push_back(delivery_cells(*d, {.status = d->status,
                                                     .attempts = d->attempts,
                                                     .next_ms = 0,
                                                     .code = d->code,
                                                     .detail = d->detail,
                                                     .took_ms = d->took_ms}));
        if (d->in_store) out.done.push_back(d->id);
    }
    for (const OutboxRow& row : batch.waiting) {
        const Delivery& d = *row.delivery;
        out.deliveries.push_back(delivery_cells(d, {.status = DeliveryStatus::pending,
                                                    .attempts = row.attempts,
                                                    .next_ms = row.next_ms,
                                                    .code = row.code,
                                                    .detail = row.detail,
                                                    .took_ms = 0}));
        out.outbox.push_back({d.id, sql_offset(d.offset), d.at_ms, d.tenant, d.method_id, d.method, d.type, d.pair,
                              row.next_ms, static_cast<int64_t>(row.attempts), static_cast<int64_t>(row.code),
                              row.detail, notice_json(*d.notice), events_json(*d.notice)});
    }
    out.repeats = batch.repeats;
    out.groups = batch.groups;
    out.hushed = batch.hushed;
    out.memory = batch.memory;
    out.forgotten = batch.forgotten;
    out.position = batch.position;
    out.next_id = batch.next_id;
    return out;
}

std::vector<std::string> encode_rows(const StoreRows& rows, size_t bytes_max) {
    std::vector<std::string> out;
    StoreRows part;
    size_t bytes = 0;
    const auto add = [&](const auto& from, auto list) {
        for (const auto& row : from) {
            const size_t more = bytes_of(row);
            if (bytes > 0 && bytes + more > bytes_max) {
                part.next_id = rows.next_id;
                out.push_back(encode(std::exchange(part, {})));
                bytes = 0;
            }
            (part.*list).push_back(row);
            bytes += more;
        }
    };
    add(rows.outbox, &StoreRows::outbox);
    add(rows.deliveries, &StoreRows::deliveries);
    add(rows.done, &StoreRows::done);
    add(rows.repeats, &StoreRows::repeats);
    add(rows.groups, &StoreRows::groups);
    add(rows.hushed, &StoreRows::hushed);
    add(rows.memory, &StoreRows::memory);
    add(rows.forgotten, &StoreRows::forgotten);
    part.position = rows.position;
    part.next_id = rows.next_id;
    out.push_back(encode(part));
    return out;
}

Result<StoreRows> decode_rows(std::string_view record) {
    ByteReader in(record);
    uint8_t version = 0;
    if (!in.le(&version) || version != VERSION)
        return make_error(Code::corrupt, "unknown notification format version {}", version);
    StoreRows out;
    uint64_t position = 0;
    const bool read_all = read_table(in, StoreRows::DELIVERY_COLUMNS, &out.deliveries) &&
                          read_table(in, StoreRows::OUTBOX_COLUMNS, &out.outbox) && read_list(in, &out.done) &&
                          read_list(in, &out.repeats) && read_list(in, &out.groups) && read_list(in, &out.hushed) &&
                          read_list(in, &out.memory) && read_list(in, &out.forgotten) && in.varint(&position) &&
                          in.zigzag64(&out.next_id) && in.done();
    if (!read_all) return make_error(Code::corrupt, "stored notifications are truncated or have trailing bytes");
    if (position > 0) out.position = position - 1;
    return out;
}

}  // namespace belfry::notify
