#include "store/table/table_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "store/kv/builder.h"
#include "store/kv/read_file.h"
#include "store/table/column_codec.h"

#include <map>

namespace belfry::store {
namespace {

enum TableFileSection : size_t { META_SECTION, BATCH_SECTION };
const std::vector<std::string> TABLE_FILE_SECTIONS = {"meta", "batch"};
constexpr std::string_view TABLE_HEADER_KEY = "header";
constexpr std::string_view TABLE_LOSSES_KEY = "losses";
constexpr std::string_view TABLE_PROCESSES_KEY = "processes";

constexpr std::string table::Workload::*WORKLOAD_STRINGS[] = {
    &table::Workload::pod_id,         &table::Workload::pod_name,
    &table::Workload::service_id,     &table::Workload::service_name,
    &table::Workload::namespace_name, &table::Workload::node_name,
    &table::Workload::container_id,   &table::Workload::container_name,
    &table::Workload::unit,           &table::Workload::ip};

Error invalid_table_value(std::string_view what) {
    return make_error(Code::damaged, "invalid {}", what);
}

std::string with_leading_crc(std::string_view bytes) {
    std::string out;
    put_le(out, crc32c(bytes));
    return out.append(bytes);
}

std::string encode_table_header(const table::Schema& schema) {
    std::string out(1, static_cast<char>(TABLE_FILE_VERSION));
    put_sized(out, schema.name);
    put_varint(out, schema.relation.size());
    for (const table::Field& field : schema.relation) {
        put_sized(out, field.name);
        out.push_back(static_cast<char>(field.type));
    }
    return out;
}

struct TableHeader {
    table::TableId id;
    size_t column_count;
    std::vector<std::optional<size_t>> stored_indexes;  // by column of the current schema
};

Result<TableHeader> decode_table_header(std::string_view bytes) {
    const Error unsupported(Code::invalid, "written by another version of Belfry");
    ByteReader reader(bytes);
    uint8_t version = 0;
    std::string_view name;
    uint64_t count = 0;
    if (!reader.le(&version) || version == 0 || version > TABLE_FILE_VERSION) return unsupported;
    if (!reader.sized(&name) || !reader.varint(&count)) return invalid_table_value("header");
    const auto& schemas = table::schemas();
    const auto schema = std::ranges::find(schemas, name, &table::Schema::name);
    if (schema == schemas.end()) return unsupported;
    TableHeader out{schema->id, count, std::vector<std::optional<size_t>>(schema->relation.size())};
    for (size_t stored = 0; stored < count; ++stored) {
        uint8_t type = 0;
        if (!reader.sized(&name) || !reader.le(&type)) return invalid_table_value("header");
        const std::optional<size_t> index = table::find_field(schema->relation, name);
        if (!index) continue;
        if (static_cast<uint8_t>(schema->relation[*index].type) != type) return unsupported;
        out.stored_indexes[*index] = stored;
    }
    return out;
}

/// A column that was added after the file was written is zero or empty.
SealedBatch with_current_columns(const SealedBatch& stored, const TableHeader& header) {
    constexpr int64_t CONSTANT_ZERO[] = {0};  // has the same encoding for any number of rows
    SealedBatch out{.extent = stored.extent};
    out.bytes.reserve(stored.bytes.size());
    out.column_ends.reserve(header.stored_indexes.size());
    for (const table::Field& field : table::schema_of(header.id).relation) {
        if (const std::optional<size_t> index = header.stored_indexes[out.column_ends.size()]) {
            out.bytes += stored.encoded_column(*index);
        } else if (uses_dictionary(field.type)) {
            const uint32_t size = field.type == table::Type::string ? 0 : sizeof(table::Uint128);
            encode_dictionary_column(CONSTANT_ZERO, {std::string(size, '\0'), {size}}, out.bytes);
        } else {
            encode_integer_column(CONSTANT_ZERO, out.bytes);
        }
        out.column_ends.push_back(static_cast<uint32_t>(out.bytes.size()));
    }
    out.bytes.shrink_to_fit();
    return out;
}

std::string encode_sealed_batch(const SealedBatch& batch) {
    std::string out;
    put_varint(out, batch.extent.rows);
    put_zigzag(out, batch.extent.min_ns);
    put_zigzag(out, batch.extent.max_ns);
    for (size_t index = 0; index < batch.column_ends.size(); ++index)
        put_sized(out, batch.encoded_column(index));
    return out;
}

std::string encode_persisted_processes(const std::vector<PersistedProcess>& processes) {
    std::map<std::string, size_t> indexes;  // by pod ID and container ID
    std::string workloads;
    std::string entries;
    for (const PersistedProcess& entry : processes) {
        const table::Workload& workload = *entry.process->workload;
        const auto [index, added] = indexes.try_emplace(workload.pod_id + workload.container_id, indexes.size());
        if (added) {
            for (const auto field : WORKLOAD_STRINGS)
                put_sized(workloads, workload.*field);
            put_zigzag(workloads, workload.start_ns);
        }
        put_le(entries, entry.upid);
        put_zigzag(entries, entry.first_ns);
        put_zigzag(entries, entry.last_ns);
        put_varint(entries, index->second);
        put_sized(entries, entry.process->name);
        put_sized(entries, entry.process->command_line);
    }
    std::string out;
    put_varint(out, indexes.size());
    out += workloads;
    put_varint(out, processes.size());
    return out + entries;
}

Result<std::vector<std::shared_ptr<const table::Workload>>> read_persisted_workloads(ByteReader& reader) {
    uint64_t count = 0;
    if (!reader.varint(&count)) return invalid_table_value("workloads");
    std::vector<std::shared_ptr<const table::Workload>> out;
    while (out.size() < count) {
        table::Workload workload;
        for (const auto field : WORKLOAD_STRINGS) {
            std::string_view text;
            if (!reader.sized(&text)) return invalid_table_value("workload");
            workload.*field = text;
        }
        if (!reader.zigzag64(&workload.start_ns)) return invalid_table_value("workload");
        out.push_back(std::make_shared<const table::Workload>(std::move(workload)));
    }
    return out;
}

Result<std::string_view> read_table_meta(const kv::ReadFile& file, std::string_view key) {
    const std::optional<std::string_view> value = TRY(file.get(META_SECTION, key));
    if (!value) return invalid_table_value(key);
    return file.checked(*value);
}

}  // namespace

Result<SealedBatch> decode_sealed_batch(std::string_view bytes, size_t column_count) {
    ByteReader reader(bytes);
    SealedBatch out;
    uint64_t rows = 0;
    if (!reader.varint(&rows) || !reader.zigzag64(&out.extent.min_ns) || !reader.zigzag64(&out.extent.max_ns) ||
        rows == 0 || rows > SealedBatch::ROWS_MAX || bytes.size() > UINT32_MAX)
        return invalid_table_value("batch");
    out.extent.rows = rows;
    out.bytes.reserve(reader.left());
    out.column_ends.reserve(column_count);
    while (out.column_ends.size() < column_count) {
        std::string_view column;
        if (!reader.sized(&column)) return invalid_table_value("batch");
        out.bytes += column;
        out.column_ends.push_back(static_cast<uint32_t>(out.bytes.size()));
    }
    if (!reader.done()) return invalid_table_value("batch");
    return out;
}

Result<std::vector<PersistedProcess>> decode_persisted_processes(std::string_view bytes) {
    ByteReader reader(bytes);
    const std::vector<std::shared_ptr<const table::Workload>> workloads = TRY(read_persisted_workloads(reader));
    uint64_t count = 0;
    if (!reader.varint(&count)) return invalid_table_value("processes");
    std::vector<PersistedProcess> out;
    while (out.size() < count) {
        PersistedProcess& entry = out.emplace_back();
        uint64_t index = 0;
        std::string_view name;
        std::string_view command_line;
        if (!reader.le(&entry.upid) || !reader.zigzag64(&entry.first_ns) || !reader.zigzag64(&entry.last_ns) ||
            !reader.varint(&index) || index >= workloads.size() || !reader.sized(&name) || !reader.sized(&command_line))
            return invalid_table_value("process");
        entry.process = std::make_shared<const table::Process>(
            table::Process{std::string(name), std::string(command_line), workloads[index]});
    }
    if (!reader.done()) return invalid_table_value("processes");
    return out;
}

Result<uint64_t> write_table_file(const std::string& path, const TableFile& content) {
    kv::Builder builder = TRY(kv::Builder::create(path, TABLE_FILE_SECTIONS));
    TRY(builder.append(META_SECTION, TABLE_HEADER_KEY,
                       with_leading_crc(encode_table_header(table::schema_of(content.id)))));
    if (content.previous_row_ns != INT64_MIN || content.last_drop_ns != INT64_MIN) {
        std::string losses;
        put_zigzag(losses, content.previous_row_ns);
        put_zigzag(losses, content.last_drop_ns);
        TRY(builder.append(META_SECTION, TABLE_LOSSES_KEY, with_leading_crc(losses)));
    }
    TRY(builder.append(META_SECTION, TABLE_PROCESSES_KEY,
                       with_leading_crc(encode_persisted_processes(content.processes))));
    for (uint32_t index = 0; index < content.batches.size(); ++index) {
        std::string key;
        put_be32(key, index);
        TRY(builder.append(BATCH_SECTION, key, with_leading_crc(encode_sealed_batch(*content.batches[index]))));
    }
    return builder.finish();
}

Result<TableFile> read_table_file(const std::string& path) {
    const std::shared_ptr<const kv::ReadFile> file = TRY(kv::ReadFile::open(path, TABLE_FILE_SECTIONS));
    const TableHeader header = TRY(decode_table_header(TRY(read_table_meta(*file, TABLE_HEADER_KEY))));
    TableFile out{.id = header.id};
    out.processes = TRY(decode_persisted_processes(TRY(read_table_meta(*file, TABLE_PROCESSES_KEY))));
    if (const std::optional<std::string_view> losses = TRY(file->get(META_SECTION, TABLE_LOSSES_KEY))) {
        ByteReader reader(TRY(file->checked(*losses)));
        if (!reader.zigzag64(&out.previous_row_ns) || !reader.zigzag64(&out.last_drop_ns))
            return invalid_table_value(TABLE_LOSSES_KEY);
    }
    kv::ReadFile::Cursor cursor = TRY(file->cursor(BATCH_SECTION));
    for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next())) {
        const std::string_view bytes = TRY(file->checked(entry->value));
        const SealedBatch stored = TRY(decode_sealed_batch(bytes, header.column_count));
        out.batches.push_back(std::make_shared<const SealedBatch>(with_current_columns(stored, header)));
    }
    return out;
}

Status check_table_file_values(const std::string& path, const kv::Pace& pace, kv::Findings& out) {
    return kv::check_tables(path, TABLE_FILE_SECTIONS, pace, out);
}

}  // namespace belfry::store
