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

Status MetricStoreImpl::recover() {
    TRY(put_first_seal_aside());
    MetricView first;
    first.epochs.push_back(live_);
    const std::lock_guard lock(index_.mutex());
    TRY(shelf_.recover(std::move(first),
                       [this](const FileEntry& entry, MetricView& next) { return open_file(entry, next); }));
    const std::shared_ptr<const MetricView> v = shelf_.view();
    index_.reserve_head_ids(v->manifest.next_head_id);
    int64_t min_ms = std::numeric_limits<int64_t>::max();
    int64_t max_ms = std::numeric_limits<int64_t>::min();
    for (const auto& seal : v->seals) {
        if (seal->meta.samples == 0) continue;
        min_ms = std::min(min_ms, seal->meta.min_ms);
        max_ms = std::max(max_ms, seal->meta.max_ms);
    }
    index_.for_each([&](Slot slot) {
        index_.reset_range(slot, min_ms, max_ms);
        record_day_.store(std::max(record_day_.load(), index_.logged_day(slot)));
    });
    applied_offset_ = v->manifest.covered_offset;
    return {};
}

// Under the index's lock.
Status MetricStoreImpl::open_file(const FileEntry& entry, MetricView& next) {
    std::shared_ptr<const MetricFile> file = TRY(open_metric_file(shelf_.directory(), entry.name, entry.kind));
    if (is_in_span(entry.kind)) {
        next.parts.push_back(std::move(file));
        return {};
    }
    TRY(restore_series_table(*file->file, index_));
    TRY(read_metadata_table(*file->file, [&](model::MetricMetadata m) {
        MetadataKey key(m.tenant, m.name);
        metadata_[std::move(key)] = std::move(m);
    }));
    if (entry.kind == FileKind::seal) next.seals.push_back(std::move(file));
    return {};
}

}  // namespace belfry::store
