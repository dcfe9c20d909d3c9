#pragma once

#include "base/result.h"
#include "store/kv/verify.h"
#include "store/table/sealed_batch.h"
#include "table/metadata.h"
#include "table/schemas.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace belfry::store {

// A file of captured rows: a store/kv file with consecutive sealed batches of one table and the processes that their rows refer
// to. It depends on no other file. Every value starts with the u32 CRC-32C of its other bytes.
//
//   table "meta"
//     "header"     u8 version (1 or 2) | sized table name | varint column count | count x (sized name, u8 type)
//     "losses"     optional: zigzag previous_row_ns | zigzag last_drop_ns
//     "processes"  varint count | count x workload | varint count | count x process
//        workload  sized pod ID, pod name, service ID, service name, namespace, node, container ID, container name, unit, IP
//                  | zigzag start_ns
//        process   u64 UPID high | u64 UPID low | zigzag first_ns | zigzag last_ns | varint workload index | sized name
//                  | sized command line
//   table "batch", by big-endian u32 index
//     varint rows | zigzag min_ns | zigzag max_ns | a sized column (column_codec.h) per column
//
// Example: tests/golden/capture_table.

inline constexpr uint8_t TABLE_FILE_VERSION = 2;

struct PersistedProcess {
    table::Uint128 upid;
    std::shared_ptr<const table::Process> process;
    int64_t first_ns = INT64_MAX;  // of its rows in the file
    int64_t last_ns = INT64_MIN;
};

struct TableFile {
    table::TableId id = table::TableId::http_events;
    std::vector<std::shared_ptr<const SealedBatch>> batches;
    std::vector<PersistedProcess> processes;
    int64_t previous_row_ns = INT64_MIN;  // of the table's newest row before these; reveals an eviction
    int64_t last_drop_ns = INT64_MIN;     // as `TableStore::last_drop_ns`
};

/// Replaces the file atomically and returns its size.
[[nodiscard]] Result<uint64_t> write_table_file(const std::string& path, const TableFile& content);
/// Matches columns by name. `invalid` if the file has an unknown version, an unknown table or a column of another type.
[[nodiscard]] Result<TableFile> read_table_file(const std::string& path);
/// The `kv::CheckValues` of these files.
[[nodiscard]] Status check_table_file_values(const std::string& path, const kv::Pace& pace, kv::Findings& out);

// The decoders of the values, without their checksums.
[[nodiscard]] Result<SealedBatch> decode_sealed_batch(std::string_view bytes, size_t column_count);
[[nodiscard]] Result<std::vector<PersistedProcess>> decode_persisted_processes(std::string_view bytes);

}  // namespace belfry::store
