#include "store/metric/format.h"
#include "store/metric/series_table.h"
#include "store/metric/store_impl.h"

namespace belfry::store {

// Up to release 9f487ee a store wrote its manifest after its first seal, which may have been cut short between the two.
Status MetricStoreImpl::put_first_seal_aside() {
    if (shelf_.has_manifest()) return {};
    const std::string first = file_name(FileKind::seal, 0, 1);
    if (TRY(shelf_.store_files()) == std::vector{first})
        shelf_.quarantine(first, make_error(Code::not_found, "not listed in any manifest"));
    return {};
}

Status MetricStoreImpl::recover_with_series() {
    TRY(put_first_seal_aside());
    const std::lock_guard lock(index_.mutex());
    TRY(recover());
    const std::shared_ptr<const MetricView> v = shelf_.view();
    clean_wanted_ = v->manifest.has_cleanup_request();
    index_.reserve_head_ids(v->manifest.next_head_id);
    // If the file that defined a series is lost, a new series must not take its slot and with it its samples.
    for (const auto& seal : v->seals)
        for (const size_t table : {SLAB, SEAL_EXM})
            index_.reserve_slots(static_cast<Slot>(std::min<uint64_t>(TRY(id_bound(*seal->file, table)), NO_SLOT)));
    const std::pair<int64_t, int64_t> sealed = v->sealed_times();
    index_.for_each([&](Slot slot) { index_.reset_range(slot, sealed.first, sealed.second); });
    return {};
}

// Under the index's lock.
Status MetricStoreImpl::recover_file(const FileEntry& entry, MetricView& next) {
    if (is_in_span(entry.kind)) return open_file(entry, next);
    std::shared_ptr<const MetricFile> file = TRY(open_metric_file(shelf_.directory(), entry.name, entry.kind));
    TRY(restore_series_table(*file->file, index_));
    TRY(read_metadata_table(*file->file, [&](model::MetricMetadata m) {
        MetadataKey key(m.tenant, m.name);
        metadata_[std::move(key)] = std::move(m);
    }));
    next.add(entry.kind, std::move(file));
    return {};
}

}  // namespace belfry::store
