#pragma once

#include "base/result.h"
#include "kafka/errors.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

// A record batch of version 2, big-endian. It is stored and given back as it was sent; only the two fields that the checksum leaves
// out are written by the broker.
//
//   0 base offset i64   8 length i32 (of what follows)   12 leader epoch i32   16 version i8 = 2
//   17 CRC-32C u32 of the rest   21 attributes i16   23 last offset delta i32   27 base timestamp i64   35 newest timestamp i64
//   43 producer id i64   51 producer epoch i16   53 base sequence i32   57 records i32   61 records, maybe compressed

inline constexpr size_t BATCH_HEADER_BYTES = 61;
inline constexpr uint32_t BATCH_RECORDS_MAX = 10'000'000;

struct BatchHeader {
    uint32_t size = 0;  // of the whole batch
    int16_t attributes = 0;
    uint32_t record_count = 0;
    int64_t base_timestamp_ms = 0;
    int64_t newest_timestamp_ms = 0;
    int64_t producer_id = -1;  // -1: none
    int16_t producer_epoch = -1;
    int32_t base_sequence = -1;

    [[nodiscard]] int compression() const { return attributes & 7; }
    [[nodiscard]] bool has_append_time() const { return (attributes & 8) != 0; }
    [[nodiscard]] bool is_transactional() const { return (attributes & 16) != 0; }
    [[nodiscard]] bool is_control() const { return (attributes & 32) != 0; }
};

/// The header of a batch that is stored.
[[nodiscard]] BatchHeader read_batch_header(std::string_view batch);

/// The first batch of what a producer sent, with its checksum checked, or why it is refused.
struct CheckedBatch {
    Fault fault = Fault::none;
    std::string_view reason;
    BatchHeader header;
};
[[nodiscard]] CheckedBatch check_batch(std::string_view records);

/// Decodes all records of a batch that passed `check_batch`. `invalid` or `too_large` when consumers could not.
struct CheckedRecords {
    bool all_have_keys = true;
    int64_t newest_timestamp_ms = INT64_MIN;
};
[[nodiscard]] Result<CheckedRecords> check_records(std::string_view batch, size_t bytes_max);

/// Writes what the broker decides into a copy of a batch.
void set_batch_place(char* batch, int64_t base_offset, int32_t leader_epoch);

/// Sets the timestamp type. The checksum is wrong until `set_newest_timestamp` is called.
void set_has_append_time(std::string& batch, bool has_append_time);
/// Corrects the newest timestamp in the header, and the checksum.
void set_newest_timestamp(std::string& batch, int64_t time_ms);

struct RecordHeader {
    std::string_view name;
    std::optional<std::string_view> value;
};
struct BatchRecord {
    int64_t offset = 0;
    int64_t timestamp_ms = 0;
    std::optional<std::string_view> key;
    std::optional<std::string_view> value;
    std::vector<RecordHeader> headers;
};
/// Calls `visit` for each record until it returns false. Texts are valid during the call. `too_large` when more than
/// `bytes_max` come out of the compression.
[[nodiscard]] Status each_record(std::string_view batch,
                                 int64_t base_offset,
                                 size_t bytes_max,
                                 const std::function<bool(const BatchRecord&)>& visit);

/// Transactions over HTTP have no sequence numbers. This value marks their batches after the first one in a partition.
inline constexpr int32_t CONTINUED_SEQUENCE = -2;

/// Whose transaction a batch belongs to; -1: none.
struct BatchProducer {
    int64_t id = -1;
    int16_t epoch = -1;
    int32_t base_sequence = -1;
};
/// Makes a batch of records that come by other ways than Kafka's protocol; not compressed. Offsets count from 0.
[[nodiscard]] std::string make_batch(const std::vector<BatchRecord>& records, const BatchProducer& producer = {});

/// The same batch with those records only for which `keep` is true, at their offsets; "" when none is left. It belongs to no
/// producer and no transaction any more. It ends at its last record, because Sarama passes removed offsets at the end of a batch
/// at one per fetch.
struct FilteredBatch {
    std::string bytes;
    uint32_t records = 0;
    uint32_t offsets = 0;
};
[[nodiscard]] Result<FilteredBatch> filter_batch(std::string_view batch,
                                                 int64_t base_offset,
                                                 size_t bytes_max,
                                                 const std::function<bool(const BatchRecord&)>& keep);

/// One without records, which takes so many offsets.
[[nodiscard]] std::string make_empty_batch(uint32_t offsets, int64_t time_ms);
/// The same, with an empty record at its first offset.
[[nodiscard]] std::string make_placeholder_batch(uint32_t offsets, int64_t time_ms);

/// Ends a transaction in a partition; `is_commit` tells how such a batch ends it.
[[nodiscard]] std::string make_marker(int64_t producer_id, int16_t producer_epoch, bool committed, int64_t time_ms);
[[nodiscard]] bool is_commit(std::string_view marker);

}  // namespace belfry::kafka
