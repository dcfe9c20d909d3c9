#include "store/trace/store_impl.h"

// A deletion stands in the log and erases what stands before it. When it is applied the head is sealed, so that all it
// concerns is in files and nothing else is; the files that have the attribute are written again without it. Until a later
// seal covers the record, a crash only means that this is done once more.

namespace belfry::store {

bool TraceStoreImpl::Erased::has(const model::SpanBatch& trace, const model::Span& span) const {
    const auto attributes = trace.attributes_of(trace.resource_of(span).attributes);
    return std::any_of(attributes.begin(), attributes.end(), [this](const model::Attribute& a) {
        return a.key == key && a.value.kind == model::ValueKind::text && a.value.text == value;
    });
}

Status TraceStoreImpl::erase(std::string_view tenant, std::string_view key, std::string_view value, uint64_t offset) {
    if (offset < applied_offset()) return {};
    TRY(erase_applied(
        [this, tenant = std::string(tenant), key = std::string(key), value = std::string(value)](const auto& files) {
            return erase_from(files, {tenant, key, value});
        }));
    const std::lock_guard write_lock(write_mutex_);
    set_applied(offset);
    return {};
}

Status TraceStoreImpl::erase_from(const std::set<std::string>& files, const Erased& erased) {
    const auto& [tenant, key, value] = erased;
    shelf_.crash_point("erase.sealed");
    const std::shared_ptr<const TraceView> v = shelf_.view();
    std::set<std::string> concerned;
    uint64_t concerned_bytes = 0;
    for (const FileEntry& entry : v->manifest.files) {
        if (!files.contains(entry.name)) continue;
        const std::shared_ptr<const TraceFile> file = v->select({entry.name}).front();
        const auto place = file->find_tenant(tenant);
        if (!place) continue;
        const Result<SeenCounts> seen = file->seen(*place);
        const bool may_have = !seen || key == SERVICE_NAME || seen->keys().size() >= SeenCounts::NAMES_MAX ||
                              seen->keys().contains({Owner::resource, std::string(key)});
        if (!may_have) continue;
        concerned.insert(entry.name);
        concerned_bytes += entry.bytes;
        if (concerned_bytes < part_bytes_max()) continue;
        TRY(merge_files(std::exchange(concerned, {}), "erase", &erased));
        concerned_bytes = 0;
    }
    return concerned.empty() ? Status() : merge_files(concerned, "erase", &erased);
}

}  // namespace belfry::store
