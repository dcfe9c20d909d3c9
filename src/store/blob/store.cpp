#include "store/blob/stats.h"
#include "store/blob/store_impl.h"
#include "store/shelf/folding.h"

namespace belfry::store {
namespace {

constexpr uint64_t ENTRY_BYTES = 200;  // of the maps, a blob

}  // namespace

Result<std::unique_ptr<BlobStore>> BlobStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.directory));
    auto out = std::make_unique<BlobStoreImpl>(files, clock, std::move(options));
    TRY(out->recover());
    return std::unique_ptr<BlobStore>(std::move(out));
}

BlobStoreImpl::BlobStoreImpl(FileSystem& files, Clock& clock, Options options)
    : Lifecycle(files,
                clock,
                blob_stats::shelf,
                {.folder = {std::move(options.directory), "blobs", std::move(options.crash_point)},
                 .retention = {.keep_ms = options.config.retention_ms, .bytes_max = options.config.retention_bytes},
                 .flush_interval_ms = options.config.seal_interval_ms,
                 // Flushed files are never split, and size-based retention deletes whole files.
                 .head_bytes_max =
                     std::min(options.config.head_bytes_max, store::part_bytes_max(options.config.retention_bytes)),
                 .head_bytes_key = "blob.head_bytes_max",
                 .check_values = check_blob_values,
                 .origin = options.origin}) {}

// ---------------------------------------------------------------- writing

Status BlobStoreImpl::apply(std::string_view record, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const codec::BlobRecord blob = TRY(codec::read_blob_record(record));
    const std::string id = blob_id(blob.tenant, blob.key);
    TRY(drop_versions_after(id, blob.time_ms));
    auto bytes = std::make_shared<const std::string>(record);
    const auto lock = TRY(begin_write());
    BlobHead& head = *live_;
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
    set_applied(offset);
    return {};
}

void BlobStoreImpl::pass(uint64_t offset) {
    const std::lock_guard lock(write_mutex_);
    if (offset >= applied_offset()) set_applied(offset);
}

// ---------------------------------------------------------------- reading

Result<std::optional<BlobStoreImpl::Held>> BlobStoreImpl::newest(const Readable& readable,
                                                                 std::string_view id,
                                                                 const ReadContext& context) {
    const BlobView& seen = *readable.view;
    for (auto head = seen.epochs.rbegin(); head != seen.epochs.rend(); ++head) {
        const std::shared_lock lock((*head)->mutex);
        const auto at = (*head)->blobs.find(id);
        if (at != (*head)->blobs.end()) return std::optional(Held{at->second, *at->second});
    }
    // a merge gives old blobs a new file, so the order of files says nothing
    BlobRecords found;
    for (const auto& file : seen.files) {
        const auto record = file->find(id);
        const auto hides = [&](const auto& one) { return one.files.contains(file->name()) && one.what.has(**record); };
        if (record && *record && std::ranges::none_of(readable.deletions, hides)) keep_newest(found, id, **record);
        if (record) continue;
        TRY(context.skip(file->name(), "blob", record.error()));
        return std::optional(Held{.is_corrupt = true});  // another file may have only an outdated version
    }
    if (found.empty()) return std::optional<Held>();
    return std::optional(Held{nullptr, found.begin()->second});
}

Status BlobStoreImpl::find(std::string_view tenant,
                           std::string_view key,
                           const Visit& visit,
                           const ReadContext& caller) const {
    const Readable readable = TRY(begin_read(INT64_MIN));
    const std::shared_ptr<const BlobView>& seen = readable.view;
    const ReadContext context = observed(caller);
    TRY(context.report_losses(seen->manifest, INT64_MIN, INT64_MAX));
    const std::optional<Held> held = TRY(newest(readable, blob_id(tenant, key), context));
    if (!held) return make_error(Code::not_found, "blob {} not found", key);
    if (held->is_corrupt) return make_error(Code::damaged, "blob {} is corrupt", key);
    return visit(TRY(codec::read_blob_record(held->bytes)));
}

Status BlobStoreImpl::of_trace(std::string_view tenant,
                               const model::TraceId& trace_id,
                               const Visit& visit,
                               const ReadContext& caller) const {
    const Readable readable = TRY(begin_read(INT64_MIN));
    const std::shared_ptr<const BlobView>& seen = readable.view;
    const ReadContext context = observed(caller);
    TRY(context.report_losses(seen->manifest, INT64_MIN, INT64_MAX));
    std::set<std::string> ids;
    const std::string begin = trace_entry(trace_id, "");
    for (const auto& head : seen->epochs) {
        const std::shared_lock lock(head->mutex);
        for (auto at = head->traces.lower_bound(begin); at != head->traces.end() && at->starts_with(begin); ++at)
            ids.insert(at->substr(begin.size()));
    }
    for (const auto& file : seen->files)
        TRY(file->add_ids_of(trace_id, ids));
    for (const std::string& id : ids) {
        const std::optional<Held> held = TRY(newest(readable, id, context));
        if (!held || held->is_corrupt) continue;
        const codec::BlobRecord blob = TRY(codec::read_blob_record(held->bytes));
        // one that came later under this key may be of another trace
        if (blob.tenant == tenant && blob.trace_id == trace_id) TRY(visit(blob));
    }
    return {};
}

BlobStoreStatus BlobStoreImpl::status() const {
    BlobStoreStatus out;
    const std::shared_ptr<const BlobView> seen = shelf_.view();
    add_status(out, *seen);
    for (const auto& head : seen->epochs) {
        out.head_blobs += head->count;
        out.head_bytes += head->memory_bytes;
    }
    for (const FileEntry& file : out.files)
        out.stored_blobs += file.items;
    return out;
}

}  // namespace belfry::store
