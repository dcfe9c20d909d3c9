#include "store/blob/stats.h"
#include "store/blob/store_impl.h"

namespace belfry::store {
namespace {

constexpr uint64_t HEADS_IN_TROUBLE = 2;  // so much of head_bytes_max is taken while no file can be written
constexpr uint64_t ENTRY_BYTES = 200;     // of the maps, a blob

}  // namespace

void BlobView::leave_out(const std::set<std::string>& gone) {
    std::erase_if(manifest.files, [&](const FileEntry& f) { return gone.contains(f.name); });
    std::erase_if(files, [&](const auto& f) { return gone.contains(f->name()); });
}

Result<std::unique_ptr<BlobStore>> BlobStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.directory));
    auto out = std::make_unique<BlobStoreImpl>(files, clock, std::move(options));
    TRY(out->recover());
    return std::unique_ptr<BlobStore>(std::move(out));
}

BlobStoreImpl::BlobStoreImpl(FileSystem& files, Clock& clock, Options options)
    : clock_(clock),
      options_(std::move(options)),
      shelf_(files, clock, blob_stats::shelf, {options_.directory, "blobs", options_.crash_point}),
      housekeeping_(clock, blob_stats::shelf.work_failing),
      live_(std::make_shared<BlobHead>()),
      last_seal_ms_(clock.monotonic_ms()) {}

Status BlobStoreImpl::recover() {
    BlobView first;
    first.heads = {live_};
    TRY(shelf_.recover(std::move(first), [this](const FileEntry& entry, BlobView& next) -> Status {
        next.files.push_back(TRY(BlobFile::open(shelf_.directory(), entry.name)));
        return {};
    }));
    applied_offset_ = shelf_.covered_offset();
    return {};
}

// ---------------------------------------------------------------- writing

Status BlobStoreImpl::apply(std::string_view record, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const codec::BlobRecord blob = TRY(codec::read_blob_record(record));
    const std::string id = blob_id(blob.tenant, blob.key);
    auto bytes = std::make_shared<const std::string>(record);
    const std::lock_guard lock(write_mutex_);
    BlobHead& head = *live_;
    if (sealing_fails_ && head.memory_bytes > HEADS_IN_TROUBLE * options_.config.head_bytes_max)
        return make_error(Code::try_again, "{} MiB of blobs are held in memory because they cannot be flushed to disk",
                          head.memory_bytes >> 20);
    {
        const std::lock_guard head_lock(head.mutex);
        auto& place = head.blobs[id];
        if (place == nullptr) {
            ++head.count;
            head.memory_bytes += ENTRY_BYTES;
        } else {
            head.memory_bytes -= place->size();
        }
        head.memory_bytes += record.size();
        place = std::move(bytes);
        if (blob.trace_id != model::TraceId{}) head.traces.insert(trace_entry(blob.trace_id, id));
    }
    head.newest_ms = std::max<int64_t>(head.newest_ms, blob.time_ms);
    blob_stats::blobs_applied.add();
    applied_offset_.store(offset + 1, std::memory_order_release);
    return {};
}

void BlobStoreImpl::pass(uint64_t offset) {
    const std::lock_guard lock(write_mutex_);
    if (offset >= applied_offset()) applied_offset_.store(offset + 1, std::memory_order_release);
}

// ---------------------------------------------------------------- reading

Result<std::optional<BlobStoreImpl::Held>> BlobStoreImpl::newest(const BlobView& seen, std::string_view id) const {
    for (auto head = seen.heads.rbegin(); head != seen.heads.rend(); ++head) {
        const std::shared_lock lock((*head)->mutex);
        const auto at = (*head)->blobs.find(id);
        if (at != (*head)->blobs.end()) return std::optional(Held{at->second, *at->second});
    }
    // a merge gives old blobs a new file, so the order of files says nothing
    BlobRecords found;
    for (const auto& file : seen.files)
        if (const auto record = TRY(file->find(id))) keep_newest(found, id, *record);
    if (found.empty()) return std::optional<Held>();
    return std::optional(Held{nullptr, found.begin()->second});
}

Status BlobStoreImpl::find(std::string_view tenant, std::string_view key, const Visit& visit) const {
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    const auto held = newest(*seen, blob_id(tenant, key));
    if (!held && held.error().code == Code::damaged) shelf_.count_corrupt_read();
    if (!held) return held.error();
    if (!*held) return make_error(Code::not_found, "blob {} not found", key);
    return visit(TRY(codec::read_blob_record((*held)->bytes)));
}

Status BlobStoreImpl::of_trace(std::string_view tenant, const model::TraceId& trace_id, const Visit& visit) const {
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    std::set<std::string> ids;
    const std::string begin = trace_entry(trace_id, "");
    for (const auto& head : seen->heads) {
        const std::shared_lock lock(head->mutex);
        for (auto at = head->traces.lower_bound(begin); at != head->traces.end() && at->starts_with(begin); ++at)
            ids.insert(at->substr(begin.size()));
    }
    for (const auto& file : seen->files)
        TRY(file->add_ids_of(trace_id, ids));
    for (const std::string& id : ids) {
        const auto held = newest(*seen, id);
        if (!held && held.error().code == Code::damaged) shelf_.count_corrupt_read();
        if (!held) return held.error();
        if (!*held) continue;
        const codec::BlobRecord blob = TRY(codec::read_blob_record((*held)->bytes));
        // one that came later under this key may be of another trace
        if (blob.tenant == tenant && blob.trace_id == trace_id) TRY(visit(blob));
    }
    return {};
}

BlobStoreStatus BlobStoreImpl::status() const {
    BlobStoreStatus out;
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    shelf_.add_to(out, *seen);
    housekeeping_.add_to(out);
    for (const auto& head : seen->heads) {
        out.head_blobs += head->count;
        out.head_bytes += head->memory_bytes;
    }
    for (const FileEntry& file : out.files)
        out.stored_blobs += file.items;
    out.applied_offset = applied_offset();
    out.files_past_retention = files_past_retention_;
    out.bytes_past_size = bytes_past_size_;
    return out;
}

}  // namespace belfry::store
