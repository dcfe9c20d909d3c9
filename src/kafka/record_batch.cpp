#include "kafka/record_batch.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/compress.h"
#include "kafka/record_compression.h"

namespace belfry::kafka {
namespace {

constexpr int8_t VERSION = 2;
constexpr size_t LENGTH_FROM = 12;  // the length counts what stands behind it
constexpr size_t CHECKED_FROM = 21;
constexpr int16_t APPEND_TIME = 8;
constexpr int16_t TRANSACTIONAL = 16;
constexpr int16_t CONTROL = 32;
constexpr int COMPRESSION_MAX = 4;
constexpr int64_t HEADERS_MAX = 100'000;  // of one record: each takes 40 bytes here, and two in the batch

uint16_t get_be16(const char* p) {
    return __builtin_bswap16(get_le<uint16_t>(p));
}
void put_be16(std::string& out, int16_t value) {
    put_le(out, __builtin_bswap16(static_cast<uint16_t>(value)));
}

/// Differences come from outside: their sum may be no number.
int64_t plus(int64_t a, int64_t b) {
    return static_cast<int64_t>(static_cast<uint64_t>(a) + static_cast<uint64_t>(b));
}

CheckedBatch refuse(Fault fault, std::string_view reason) {
    return {.fault = fault, .reason = reason, .header = {}};
}

/// A text behind its length as a zigzag number, -1: null.
bool read_text(ByteReader& in, std::optional<std::string_view>& out) {
    int64_t size = 0;
    if (!in.zigzag64(&size)) return false;
    out.reset();
    if (size < 0) return true;
    std::string_view text;
    if (static_cast<uint64_t>(size) > in.left() || !in.bytes(static_cast<size_t>(size), &text)) return false;
    out = text;
    return true;
}

bool read_record(std::string_view bytes, const BatchHeader& header, int64_t base_offset, BatchRecord& out) {
    ByteReader in(bytes);
    uint8_t attributes = 0;
    int64_t time_delta = 0;
    int64_t offset_delta = 0;
    int64_t headers = 0;
    if (!in.le(&attributes) || !in.zigzag64(&time_delta) || !in.zigzag64(&offset_delta) || !read_text(in, out.key) ||
        !read_text(in, out.value) || !in.zigzag64(&headers) || headers > HEADERS_MAX)
        return false;
    out.offset = plus(base_offset, offset_delta);
    out.timestamp_ms =
        header.has_append_time() ? header.newest_timestamp_ms : plus(header.base_timestamp_ms, time_delta);
    out.headers.clear();
    for (; headers > 0; --headers) {
        std::optional<std::string_view> name;
        RecordHeader one;
        if (!read_text(in, name) || !name || !read_text(in, one.value)) return false;
        one.name = *name;
        out.headers.push_back(one);
    }
    return true;
}

/// `each_record`; returns the number of bytes after the last visited record.
template <typename Visit>
Result<size_t> decode_records(std::string_view batch, int64_t base_offset, size_t bytes_max, const Visit& visit) {
    const BatchHeader header = read_batch_header(batch);
    if (header.size == 0 || header.size > batch.size()) return make_error(Code::invalid, "the batch is truncated");
    std::string_view records = batch.substr(BATCH_HEADER_BYTES, header.size - BATCH_HEADER_BYTES);
    std::string plain;
    if (header.compression() != 0) {
        plain = TRY(decompress_records(header.compression(), records, bytes_max));
        records = plain;
    }
    ByteReader in(records);
    BatchRecord record;
    for (uint32_t i = 0; i < header.record_count; ++i) {
        std::optional<std::string_view> bytes;
        if (!read_text(in, bytes) || !bytes || !read_record(*bytes, header, base_offset, record))
            return make_error(Code::invalid, "record {} of a batch is malformed", i);
        if (!visit(record)) break;
    }
    return in.left();
}

void put_text(std::string& out, std::optional<std::string_view> text) {
    put_zigzag(out, text ? static_cast<int64_t>(text->size()) : -1);
    if (text) out.append(*text);
}

/// `header` has what the records do not say.
std::string finish_batch(const BatchHeader& header, uint32_t offsets, std::string_view records) {
    std::string checked;
    put_be16(checked, header.attributes);
    put_be32(checked, offsets - 1);
    put_be64(checked, static_cast<uint64_t>(header.base_timestamp_ms));
    put_be64(checked, static_cast<uint64_t>(header.newest_timestamp_ms));
    put_be64(checked, static_cast<uint64_t>(header.producer_id));
    put_be16(checked, header.producer_epoch);
    put_be32(checked, static_cast<uint32_t>(header.base_sequence));
    put_be32(checked, header.record_count);
    checked += records;
    std::string out;
    put_be64(out, 0);
    put_be32(out, static_cast<uint32_t>(CHECKED_FROM - LENGTH_FROM + checked.size()));
    put_be32(out, 0);
    out.push_back(VERSION);
    put_be32(out, crc32c(checked));
    return out + checked;
}

/// At `offset` behind the first of its batch. `one` is room that is used again.
void put_record(std::string& out, std::string& one, const BatchRecord& record, int64_t base_time_ms, int64_t offset) {
    one.assign(1, '\0');
    put_zigzag(one, record.timestamp_ms - base_time_ms);
    put_zigzag(one, offset);
    put_text(one, record.key);
    put_text(one, record.value);
    put_zigzag(one, static_cast<int64_t>(record.headers.size()));
    for (const RecordHeader& h : record.headers) {
        put_text(one, h.name);
        put_text(one, h.value);
    }
    put_zigzag(out, static_cast<int64_t>(one.size()));
    out += one;
}

std::string encode_batch(const std::vector<BatchRecord>& records, BatchHeader header) {
    std::string body;
    std::string one;
    header.record_count = static_cast<uint32_t>(records.size());
    header.base_timestamp_ms = header.newest_timestamp_ms = records.empty() ? 0 : records.front().timestamp_ms;
    for (size_t i = 0; i < records.size(); ++i) {
        header.newest_timestamp_ms = std::max(header.newest_timestamp_ms, records[i].timestamp_ms);
        put_record(body, one, records[i], header.base_timestamp_ms, static_cast<int64_t>(i));
    }
    return finish_batch(header, header.record_count, body);
}

}  // namespace

BatchHeader read_batch_header(std::string_view batch) {
    BatchHeader out;
    if (batch.size() < BATCH_HEADER_BYTES) return out;
    const char* const p = batch.data();
    out.size = get_be32(p + 8) + LENGTH_FROM;
    out.attributes = static_cast<int16_t>(get_be16(p + 21));
    out.record_count = get_be32(p + 57);
    out.base_timestamp_ms = static_cast<int64_t>(get_be64(p + 27));
    out.newest_timestamp_ms = static_cast<int64_t>(get_be64(p + 35));
    out.producer_id = static_cast<int64_t>(get_be64(p + 43));
    out.producer_epoch = static_cast<int16_t>(get_be16(p + 51));
    out.base_sequence = static_cast<int32_t>(get_be32(p + 53));
    return out;
}

CheckedBatch check_batch(std::string_view records) {
    if (records.size() < CHECKED_FROM) return refuse(Fault::corrupt_message, "the batch is truncated");
    const char* const p = records.data();
    if (p[16] != VERSION)
        return refuse(Fault::unsupported_for_message_format,
                      "only record batch format version 2 (Kafka 0.11 or later) is supported");
    const uint64_t size = uint64_t{get_be32(p + 8)} + LENGTH_FROM;
    if (size < BATCH_HEADER_BYTES || size > records.size())
        return refuse(Fault::corrupt_message, "the batch is truncated");
    if (crc32c(records.substr(CHECKED_FROM, size - CHECKED_FROM)) != get_be32(p + 17))
        return refuse(Fault::corrupt_message, "batch checksum mismatch");
    CheckedBatch out;
    out.header = read_batch_header(records.substr(0, size));
    if (out.header.is_control()) return refuse(Fault::invalid_record, "only brokers may write control batches");
    if (out.header.compression() > COMPRESSION_MAX)
        return refuse(Fault::unsupported_compression_type, "unknown compression codec");
    if (out.header.record_count == 0 || out.header.record_count > BATCH_RECORDS_MAX ||
        get_be32(p + 23) != out.header.record_count - 1)
        return refuse(Fault::invalid_record, "the record count does not match the offsets");
    return out;
}

void set_batch_place(char* batch, int64_t base_offset, int32_t leader_epoch) {
    set_le(batch, __builtin_bswap64(static_cast<uint64_t>(base_offset)));
    set_le(batch + 12, __builtin_bswap32(static_cast<uint32_t>(leader_epoch)));
}

void set_has_append_time(std::string& batch, bool has_append_time) {
    char& attributes = batch[CHECKED_FROM + 1];  // the low byte
    attributes = static_cast<char>(has_append_time ? attributes | APPEND_TIME : attributes & ~APPEND_TIME);
}

void set_newest_timestamp(std::string& batch, int64_t time_ms) {
    set_le(batch.data() + 35, __builtin_bswap64(static_cast<uint64_t>(time_ms)));
    set_le(batch.data() + 17, __builtin_bswap32(crc32c(std::string_view(batch).substr(CHECKED_FROM))));
}

Status each_record(std::string_view batch,
                   int64_t base_offset,
                   size_t bytes_max,
                   const std::function<bool(const BatchRecord&)>& visit) {
    TRY(decode_records(batch, base_offset, bytes_max, visit));
    return {};
}

Result<CheckedRecords> check_records(std::string_view batch, size_t bytes_max) {
    CheckedRecords out;
    int64_t count = 0;
    bool in_order = true;
    const size_t left = TRY(decode_records(batch, 0, bytes_max, [&](const BatchRecord& record) {
        in_order = record.offset == count++;
        out.all_have_keys = out.all_have_keys && record.key.has_value();
        out.newest_timestamp_ms = std::max(out.newest_timestamp_ms, record.timestamp_ms);
        return in_order;
    }));
    if (!in_order) return make_error(Code::invalid, "record {} of the batch has the wrong offset", count - 1);
    if (left > 0) return make_error(Code::invalid, "the batch has {} bytes after its last record", left);
    return out;
}

std::string make_batch(const std::vector<BatchRecord>& records, const BatchProducer& producer) {
    return encode_batch(records, {.attributes = producer.id < 0 ? int16_t{0} : TRANSACTIONAL,
                                  .producer_id = producer.id,
                                  .producer_epoch = producer.epoch,
                                  .base_sequence = producer.base_sequence});
}

Result<FilteredBatch> filter_batch(std::string_view batch,
                                   int64_t base_offset,
                                   size_t bytes_max,
                                   const std::function<bool(const BatchRecord&)>& keep) {
    const BatchHeader before = read_batch_header(batch);
    BatchHeader header{.attributes = static_cast<int16_t>(before.attributes & APPEND_TIME),
                       .base_timestamp_ms = before.base_timestamp_ms,
                       .newest_timestamp_ms = INT64_MIN};
    FilteredBatch out;
    std::string body;
    std::string one;
    TRY(each_record(batch, base_offset, bytes_max, [&](const BatchRecord& record) {
        if (!keep(record)) return true;
        header.newest_timestamp_ms = std::max(header.newest_timestamp_ms, record.timestamp_ms);
        put_record(body, one, record, header.base_timestamp_ms, record.offset - base_offset);
        ++out.records;
        out.offsets = static_cast<uint32_t>(record.offset - base_offset + 1);
        return true;
    }));
    if (out.records == 0) return out;
    if (out.records == before.record_count && out.offsets == get_be32(batch.data() + 23) + 1 &&
        before.producer_id < 0) {
        out.bytes = batch.substr(0, before.size);
        return out;
    }
    header.record_count = out.records;
    if (before.compression() != 0) {  // gzip is what every client reads
        header.attributes |= 1;
        body = codec::compress(codec::Coding::gzip, body);
    }
    out.bytes = finish_batch(header, out.offsets, body);
    return out;
}

std::string make_empty_batch(uint32_t offsets, int64_t time_ms) {
    return finish_batch({.base_timestamp_ms = time_ms, .newest_timestamp_ms = time_ms}, offsets, {});
}

std::string make_placeholder_batch(uint32_t offsets, int64_t time_ms) {
    std::string body;
    std::string one;
    put_record(body, one, {.timestamp_ms = time_ms, .key = {}, .value = {}, .headers = {}}, time_ms, 0);
    return finish_batch({.record_count = 1, .base_timestamp_ms = time_ms, .newest_timestamp_ms = time_ms}, offsets,
                        body);
}

// key: version i16, type i16 (0 aborted, 1 committed); value: version i16, epoch of the coordinator i32
std::string make_marker(int64_t producer_id, int16_t producer_epoch, bool committed, int64_t time_ms) {
    std::string key;
    put_be16(key, 0);
    put_be16(key, committed ? 1 : 0);
    std::string value;
    put_be16(value, 0);
    put_be32(value, 0);
    return encode_batch({{.timestamp_ms = time_ms, .key = key, .value = value, .headers = {}}},
                        {.attributes = TRANSACTIONAL | CONTROL,
                         .producer_id = producer_id,
                         .producer_epoch = producer_epoch,
                         .base_sequence = -1});
}

bool is_commit(std::string_view marker) {
    bool out = false;
    const Status read = each_record(marker, 0, marker.size(), [&](const BatchRecord& record) {
        out = record.key && record.key->size() >= 4 && get_be16(record.key->data() + 2) == 1;
        return false;
    });
    return read.ok() && out;
}

}  // namespace belfry::kafka
