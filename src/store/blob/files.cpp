// What the blob store does with its files.
#include "store/blob/store_impl.h"

namespace belfry::store {
namespace {

/// Files below this size become one when a day has so many; larger ones stay as they are.
constexpr uint64_t SMALL_FILE_BYTES = 8ULL << 20;
constexpr size_t SMALL_FILES_MAX = 8;
constexpr int64_t POSITION_MS = 10'000;

bool is_any(std::string_view) {
    return true;
}

bool is_after(std::string_view record, int64_t time_ms) {
    const auto blob = codec::read_blob_record(record);
    return blob && blob->time_ms > time_ms;
}

std::set<std::string> files_with_version_after(const BlobView& seen, std::string_view id, int64_t time_ms) {
    std::set<std::string> names;
    for (const FileEntry& entry : seen.manifest.files)
        if (entry.max_ms > time_ms) names.insert(entry.name);
    for (const auto& file : seen.select(names)) {
        const auto record = file->find(id);
        if (!record && may_pass(record.error().code)) continue;  // the rewrite reads it again
        if (!record || !*record || !is_after(**record, time_ms)) names.erase(file->name());
    }
    return names;
}

/// The live head counts too, because a flush may freeze it before the new version is added.
bool has_unflushed_version_after(const BlobView& seen, std::string_view id, int64_t time_ms) {
    for (const auto& head : seen.epochs) {
        const std::shared_lock lock(head->mutex);
        const auto at = head->blobs.find(id);
        if (at != head->blobs.end() && is_after(*at->second, time_ms)) return true;
    }
    return false;
}

}  // namespace

// Without blobs only the offset is saved, and sooner, so that the WAL retains no spans for this store.
bool BlobStoreImpl::is_flush_due(const BlobHead& head, int64_t since_flush_ms) const {
    return head.count == 0 && since_flush_ms >= POSITION_MS;
}

Result<FileEntry> BlobStoreImpl::write_head(const BlobHead& head, uint64_t seq, BlobView& /*next*/) {
    BlobRecords records;
    for (const auto& [id, record] : head.blobs)
        records.emplace(id, *record);
    return write_file(records, seq);
}

Result<FileEntry> BlobStoreImpl::write_file(const BlobRecords& records, uint64_t seq) {
    FileEntry entry;
    entry.min_ms = INT64_MAX;
    entry.max_ms = INT64_MIN;
    for (const auto& [id, record] : records) {
        const int64_t time_ms = TRY(codec::read_blob_record(record)).time_ms;
        entry.min_ms = std::min(entry.min_ms, time_ms);
        entry.max_ms = std::max(entry.max_ms, time_ms);
    }
    entry.kind = FileKind::part;
    entry.seq = seq;
    entry.first_day = day_of(entry.max_ms);
    entry.last_day = entry.first_day;
    entry.name = file_name(entry.kind, entry.first_day, entry.seq);
    shelf_.crash_point("file.begin");
    TRY(write_blob_file(shelf_.directory(), records, entry));
    shelf_.crash_point("file.written");
    return entry;
}

Status BlobStoreImpl::merge_files(const std::set<std::string>& names,
                                  const BlobFile::Wanted& wanted,
                                  std::string_view work) {
    return replace_files(work, [&](Compaction& job) -> Status {
        const std::shared_ptr<const BlobView> seen = shelf_.view();  // holds the files that the records are in
        TRY(job.take(seen->manifest.files, names));
        BlobRecords records;
        for (const auto& file : seen->select(names))
            TRY(file->add_all(wanted, job.reading(), records));
        if (!records.empty()) job.add(TRY(write_file(records, job.new_seq())));
        return {};
    });
}

Status BlobStoreImpl::rewrite(bool all) {
    std::map<int32_t, std::set<std::string>> days;
    for (const std::shared_ptr<const BlobView> seen = shelf_.view(); const FileEntry& file : seen->manifest.files)
        if (file.bytes < std::min(SMALL_FILE_BYTES, part_bytes_max())) days[file.first_day].insert(file.name);
    for (const auto& [day, names] : days)
        if (names.size() >= (all ? 2 : SMALL_FILES_MAX)) TRY(merge_files(names, is_any, "merge"));
    return {};
}

// The new version is still in the WAL, so a crash only means that this is done once more.
Status BlobStoreImpl::drop_versions_after(std::string_view id, int64_t time_ms) {
    const auto is_later = [&](const FileEntry& entry) { return entry.max_ms > time_ms; };  // only after a clock step
    const kv::CachedPagesOnly no_downloads;
    // Waiting for a file that cannot be downloaded would stop the checkpoints of the whole shard.
    if (std::ranges::any_of(shelf_.view()->manifest.files, is_later) && !open_deferred(time_ms).ok()) return {};
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    if (!has_unflushed_version_after(*seen, id, time_ms) && files_with_version_after(*seen, id, time_ms).empty())
        return {};
    const auto is_outdated = [id = std::string(id), time_ms](std::string_view record) {
        const auto blob = codec::read_blob_record(record);
        return blob && blob->time_ms > time_ms && blob_id(blob->tenant, blob->key) == id;
    };
    return erase_applied({is_outdated, [this, id = std::string(id), time_ms](const BlobFile& file) -> Result<bool> {
                              return files_with_version_after(*shelf_.view(), id, time_ms).contains(file.name());
                          }});
}

Status BlobStoreImpl::erase_from(const PendingDeletion<ErasedBlobs>& deletion) {
    for (const auto& file : shelf_.view()->select(deletion.files))
        if (TRY(deletion.what.is_in(*file))) TRY(merge_files({file->name()}, std::not_fn(deletion.what.has), "erase"));
    return {};
}

// The head is sealed first, so that all it concerns is in files. Until a later seal covers the record, a crash only means that
// this is done once more.
Status BlobStoreImpl::erase(std::string_view tenant, std::string_view key, std::string_view value, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const auto is_erased = [tenant = std::string(tenant), key = std::string(key),
                            value = std::string(value)](std::string_view record) {
        const auto blob = codec::read_blob_record(record);
        return blob && blob->tenant == tenant &&
               std::ranges::count(blob->metadata, std::pair<std::string_view, std::string_view>(key, value)) > 0;
    };
    const auto is_in = [is_erased](const BlobFile& file) { return file.has_any(is_erased); };
    TRY(erase_applied({is_erased, is_in}));
    pass(offset);
    return {};
}

}  // namespace belfry::store
