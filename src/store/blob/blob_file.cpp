#include "store/blob/blob_file.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/blob_record.h"
#include "store/kv/builder.h"

namespace belfry::store {
namespace {

enum Table : size_t { META, BLOB, TRACE };
const std::vector<std::string> TABLES = {"meta", "blob", "trace"};
constexpr std::string_view VERSION_KEY = "version";
constexpr size_t ID_BYTES = 16;
constexpr size_t CRC_BYTES = 4;

int64_t time_ms_of(std::string_view record) {
    const auto read = codec::read_blob_record(record);
    return read ? read->time_ms : INT64_MIN;
}

}  // namespace

std::string blob_id(std::string_view tenant, std::string_view key) {
    std::string whose;
    put_sized(whose, tenant);
    whose += key;
    const Hash128 hash = hash128(whose);
    std::string out;
    put_be64(out, hash.high);
    put_be64(out, hash.low);
    return out;
}

std::string trace_entry(const model::TraceId& trace_id, std::string_view blob_id) {
    std::string out(reinterpret_cast<const char*>(trace_id.data()), trace_id.size());
    out += blob_id;
    return out;
}

void keep_newest(BlobRecords& records, std::string_view id, std::string_view record) {
    const auto [at, is_new] = records.try_emplace(std::string(id), record);
    if (!is_new && time_ms_of(record) >= time_ms_of(at->second)) at->second = record;
}

Result<std::shared_ptr<const BlobFile>> BlobFile::open(const std::string& directory,
                                                       const std::string& name,
                                                       kv::Origin* origin) {
    auto out = std::make_shared<BlobFile>();
    out->name_ = name;
    out->file_ = TRY(kv::ReadFile::open(directory + "/" + name, TABLES, TABLES.size(), origin));
    const auto version = TRY(out->file_->get(META, VERSION_KEY));
    if (!version || version->size() != 1) return make_error(Code::damaged, "{}: bad version", name);
    if (static_cast<uint8_t>(version->front()) > BLOB_FILE_VERSION)
        return make_error(Code::invalid, "{}: written by a newer version of Belfry: run that version", name);
    return std::shared_ptr<const BlobFile>(std::move(out));
}

Result<std::optional<std::string_view>> BlobFile::find(std::string_view id) const {
    const auto value = TRY(file_->get(BLOB, id));
    if (!value) return std::optional<std::string_view>();
    return std::optional(TRY(file_->checked(*value).context("{}", name_)));
}

Status BlobFile::add_ids_of(const model::TraceId& trace_id, std::set<std::string>& ids) const {
    const std::string begin = trace_entry(trace_id, "");
    auto cursor = TRY(file_->cursor(TRACE));
    for (auto entry = TRY(cursor.seek(begin)); entry && entry->key.starts_with(begin); entry = TRY(cursor.next()))
        ids.emplace(entry->key.substr(begin.size()));
    return {};
}

/// Until `visit` says that it has seen enough.
Status BlobFile::for_each(const std::function<Result<bool>(const kv::ReadFile::Entry& entry)>& visit) const {
    auto cursor = TRY(file_->cursor(BLOB));
    for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next())) {
        if (entry->key.size() != ID_BYTES || entry->value.size() < CRC_BYTES)
            return make_error(Code::damaged, "{}: bad entry", name_);
        if (!TRY(visit(*entry))) return {};
    }
    return {};
}

Result<bool> BlobFile::has_any(const Wanted& wanted) const {
    bool found = false;
    TRY(for_each([&](const kv::ReadFile::Entry& entry) -> Result<bool> {
        const Result<std::string_view> record = file_->checked(entry.value);
        found = !record || wanted(*record);
        return !found;
    }));
    return found;
}

Status BlobFile::add_all(const Wanted& wanted, const ReadContext& context, BlobRecords& to) const {
    return for_each([&](const kv::ReadFile::Entry& entry) -> Result<bool> {
        const Result<std::string_view> record = file_->checked(entry.value);
        if (!record) TRY(context.skip(name_, fmt::format("page {}", file_->page_of(entry.value)), record.error()));
        if (record && wanted(*record)) keep_newest(to, entry.key, *record);
        return true;
    });
}

Status check_blob_values(const std::string& path, const kv::Pace& pace, kv::Findings& out) {
    return kv::check_tables(path, {TABLES[BLOB]}, pace, out);
}

Status write_blob_file(const std::string& directory, const BlobRecords& records, FileEntry& entry) {
    INVARIANT(!records.empty(), "a file has something in it");
    kv::Builder builder = TRY(kv::Builder::create(directory + "/" + entry.name, TABLES));
    TRY(builder.append(META, VERSION_KEY, {reinterpret_cast<const char*>(&BLOB_FILE_VERSION), 1}));
    std::set<std::string> traces;
    std::string value;
    for (const auto& [id, bytes] : records) {
        const codec::BlobRecord record = TRY(codec::read_blob_record(bytes));
        if (record.trace_id != model::TraceId{}) traces.insert(trace_entry(record.trace_id, id));
        value.clear();
        put_le(value, crc32c(bytes));
        value += bytes;
        TRY(builder.append(BLOB, id, value));
    }
    for (const std::string& one : traces)
        TRY(builder.append(TRACE, one, ""));
    entry.items = records.size();
    entry.bytes = TRY(builder.finish());
    return {};
}

}  // namespace belfry::store
