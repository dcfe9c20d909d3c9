#include "store/trace/store_impl.h"

// A deletion stands in the log and erases what stands before it. When it is applied the head is sealed, so that all it
// concerns is in files and nothing else is; the files that have the attribute are written again without it. Until a later
// seal covers the record, a crash only means that this is done once more.

namespace belfry::store {

Status TraceStoreImpl::erase(std::string_view tenant, std::string_view key, std::string_view value, uint64_t offset) {
    if (offset < applied_offset()) return {};
    TRY(erase_applied({std::string(tenant), std::string(key), std::string(value)}));
    const std::lock_guard write_lock(write_mutex_);
    set_applied(offset);
    return {};
}

Status TraceStoreImpl::erase_from(const PendingDeletion<ErasedSpans>& deletion) {
    const auto& [erased, files] = deletion;
    shelf_.crash_point("erase.sealed");
    const std::shared_ptr<const TraceView> v = shelf_.view();
    std::set<std::string> concerned;
    uint64_t concerned_bytes = 0;
    for (const FileEntry& entry : v->manifest.files) {
        if (!files.contains(entry.name)) continue;
        const std::shared_ptr<const TraceFile> file = v->select({entry.name}).front();
        const auto place = file->find_tenant(erased.tenant);
        if (!place) continue;
        const Result<SeenCounts> seen = file->seen(*place);
        if (seen && !erased.may_be_among(*seen)) continue;
        concerned.insert(entry.name);
        concerned_bytes += entry.bytes;
        if (concerned_bytes < part_bytes_max()) continue;
        TRY(merge_files(std::exchange(concerned, {}), "erase", &erased));
        concerned_bytes = 0;
    }
    return concerned.empty() ? Status() : merge_files(concerned, "erase", &erased);
}

}  // namespace belfry::store
