// What the blob store does with its files.
#include "store/blob/stats.h"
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

}  // namespace

// A head that could not be written comes first; another one is ended only behind it, so that attempts that fail do not pile up.
Status BlobStoreImpl::seal_now() {
    const uint64_t wanted = applied_offset();
    while (covered_offset() < wanted) {
        if (shelf_.view()->heads.size() == 1) end_head();
        Status written = write_head(shelf_.view()->heads.front());
        sealing_fails_ = !written.ok();
        if (!written) return std::move(written).error().context("flush blobs");
    }
    last_seal_ms_ = clock_.monotonic_ms();
    return {};
}

// From here on blobs go to a new head. Readers see the old one until its file is published.
void BlobStoreImpl::end_head() {
    const std::lock_guard lock(write_mutex_);
    live_->covered_offset = applied_offset();
    live_ = std::make_shared<BlobHead>();
    BlobView next = *shelf_.view();
    next.heads.push_back(live_);
    shelf_.swap(std::move(next));
}

Status BlobStoreImpl::write_head(const std::shared_ptr<BlobHead>& head) {
    BlobView next = *shelf_.view();
    next.manifest.covered_offset = head->covered_offset;
    std::erase(next.heads, head);
    if (head->blobs.empty()) return shelf_.publish(std::move(next));
    shelf_.crash_point("seal.begin");
    BlobRecords records;
    for (const auto& [id, record] : head->blobs)
        records.emplace(id, *record);
    TRY(write_file(records, next));
    return shelf_.publish(std::move(next), {}, "seal");
}

Status BlobStoreImpl::write_file(const BlobRecords& records, BlobView& next) {
    FileEntry entry;
    entry.min_ms = INT64_MAX;
    entry.max_ms = INT64_MIN;
    for (const auto& [id, record] : records) {
        const int64_t time_ms = TRY(codec::read_blob_record(record)).time_ms;
        entry.min_ms = std::min(entry.min_ms, time_ms);
        entry.max_ms = std::max(entry.max_ms, time_ms);
    }
    entry.kind = FileKind::part;
    entry.seq = next.manifest.next_seq++;
    entry.first_day = day_of(entry.max_ms);
    entry.last_day = entry.first_day;
    entry.name = file_name(entry.kind, entry.first_day, entry.seq);
    shelf_.crash_point("file.begin");
    TRY(write_blob_file(shelf_.directory(), records, entry));
    shelf_.crash_point("file.written");
    blob_stats::bytes_written.add(entry.bytes);
    next.files.push_back(TRY(BlobFile::open(shelf_.directory(), entry.name)));
    next.manifest.files.push_back(std::move(entry));
    return {};
}

Status BlobStoreImpl::replace(const std::set<std::string>& gone, const BlobRecords& records, std::string_view work) {
    BlobView next = *shelf_.view();
    if (!records.empty()) TRY(write_file(records, next));
    next.leave_out(gone);
    return shelf_.publish(std::move(next), gone, work);
}

Status BlobStoreImpl::read_all(const BlobFile& file, const BlobFile::Wanted& wanted, BlobRecords& to) {
    Status read = file.add_all(wanted, to);
    if (!read) TRY(shelf_.leave_out_damaged(read.error()));
    return read;
}

Status BlobStoreImpl::merge(size_t least_files) {
    std::map<int32_t, std::set<std::string>> days;
    for (const FileEntry& file : shelf_.view()->manifest.files)
        if (file.bytes < SMALL_FILE_BYTES) days[file.first_day].insert(file.name);
    for (const auto& [day, names] : days) {
        if (names.size() < least_files) continue;
        const std::shared_ptr<const BlobView> seen = shelf_.view();  // holds the files that the records are in
        BlobRecords records;
        for (const auto& file : seen->files) {
            if (names.contains(file->name())) TRY(read_all(*file, is_any, records));
        }
        TRY(replace(names, records, "merge"));
    }
    return {};
}

// The head is sealed first, so that all it concerns is in files. Until a later seal covers the record, a crash only means that
// this is done once more.
Status BlobStoreImpl::erase(std::string_view tenant, std::string_view key, std::string_view value, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const std::lock_guard lock(work_mutex_);
    TRY(seal_now());
    const auto is_erased = [&](std::string_view record) {
        const auto blob = codec::read_blob_record(record);
        return blob && blob->tenant == tenant &&
               std::find(blob->metadata.begin(), blob->metadata.end(), std::pair(key, value)) != blob->metadata.end();
    };
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    for (const auto& file : seen->files) {
        if (!TRY(file->has_any(is_erased))) continue;
        BlobRecords kept;
        TRY(read_all(
            *file, [&](std::string_view record) { return !is_erased(record); }, kept));
        TRY(replace({file->name()}, kept, "erase"));
    }
    pass(offset);
    return {};
}

Status BlobStoreImpl::drop_expired() {
    const BlobStoreConfig& config = options_.config;
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    std::vector<const FileEntry*> files;
    uint64_t bytes = 0;
    for (const FileEntry& file : seen->manifest.files) {
        files.push_back(&file);
        bytes += file.bytes;
    }
    std::sort(files.begin(), files.end(), [](const FileEntry* a, const FileEntry* b) {
        return std::pair(a->max_ms, a->seq) < std::pair(b->max_ms, b->seq);
    });
    const int64_t oldest_ms = kept_now_ms() - config.retention_ms;
    std::set<std::string> gone;
    uint64_t by_time = 0;
    uint64_t bytes_by_size = 0;
    for (const FileEntry* file : files) {
        const bool too_old = file->max_ms < oldest_ms;
        const bool too_much = config.retention_bytes > 0 && bytes > config.retention_bytes && file != files.back();
        if (!too_old && !too_much) break;
        gone.insert(file->name);
        bytes -= file->bytes;
        by_time += too_old ? 1 : 0;
        bytes_by_size += too_old ? 0 : file->bytes;
    }
    if (gone.empty()) return {};
    TRY(replace(gone, {}, "retention"));
    files_past_retention_ += by_time;
    bytes_past_size_ += bytes_by_size;
    blob_stats::shelf.files_past_retention.add(by_time);
    blob_stats::shelf.bytes_past_size.add(bytes_by_size);
    log_info("store", "retention deleted blob files", {{"by_time", by_time}, {"by_size", gone.size() - by_time}});
    return {};
}

int64_t BlobStoreImpl::kept_now_ms() const {
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    int64_t newest_ms = std::numeric_limits<int64_t>::min();
    for (const auto& head : seen->heads)
        newest_ms = std::max<int64_t>(newest_ms, head->newest_ms);
    return store::kept_now_ms(clock_, seen->manifest.files, newest_ms);
}

Status BlobStoreImpl::seal() {
    const std::lock_guard lock(work_mutex_);
    return seal_now();
}

Status BlobStoreImpl::compact() {
    const std::lock_guard lock(work_mutex_);
    TRY(seal_now());
    return merge(2);
}

Status BlobStoreImpl::snapshot(const std::string& directory, bool with_head) {
    const std::lock_guard lock(work_mutex_);
    if (with_head) TRY(seal_now());
    return shelf_.snapshot(directory);
}

Status BlobStoreImpl::maintain() {
    const std::lock_guard lock(work_mutex_);
    Status first_error;
    const BlobStoreConfig& config = options_.config;
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    const uint64_t head_bytes = seen->heads.back()->memory_bytes;
    blob_stats::head_bytes.set(static_cast<double>(head_bytes));
    // without blobs only the position is saved, so that the log keeps no spans for this store
    const int64_t interval_ms =
        seen->heads.back()->count > 0 ? config.seal_interval_ms : std::min(config.seal_interval_ms, POSITION_MS);
    const bool seal_due = clock_.monotonic_ms() - last_seal_ms_ >= interval_ms || head_bytes > config.head_bytes_max ||
                          seen->heads.size() > 1;
    if (seal_due && applied_offset() > covered_offset())
        housekeeping_.attempt(
            "seal", [&] { return seal_now(); }, first_error);
    housekeeping_.attempt(
        "merge", [&] { return merge(SMALL_FILES_MAX); }, first_error);
    housekeeping_.attempt(
        "retention", [&] { return drop_expired(); }, first_error);
    return first_error;
}

}  // namespace belfry::store
