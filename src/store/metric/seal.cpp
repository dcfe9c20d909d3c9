#include "store/metric/chunk_table.h"
#include "store/metric/exemplar_table.h"
#include "store/metric/series_table.h"
#include "store/metric/store_impl.h"

namespace belfry::store {
namespace {

constexpr model::TimeRange ALL_TIME{std::numeric_limits<int64_t>::min(), std::numeric_limits<int64_t>::max()};

}  // namespace

std::shared_ptr<MetricHead> MetricStoreImpl::new_head() {
    if (live_) {
        std::sort(changed_slots_.begin(), changed_slots_.end());
        changed_slots_.erase(std::unique(changed_slots_.begin(), changed_slots_.end()), changed_slots_.end());
        live_->changed_slots = std::exchange(changed_slots_, {});
        const std::lock_guard metadata_lock(metadata_mutex_);
        for (const MetadataKey& key : changed_metadata_)
            live_->changed_metadata.push_back(metadata_.at(key));
        changed_metadata_.clear();
        live_->has_changes = !live_->changed_slots.empty() || !live_->changed_metadata.empty();
    }
    return std::make_shared<MetricHead>(options_.config);
}

Result<FileEntry> MetricStoreImpl::write_head(const MetricHead& head, uint64_t seq, MetricView& next) {
    next.manifest.next_head_id = next_head_id();
    PartMeta meta;
    meta.kind = FileKind::seal;
    meta.seq = seq;
    const std::string name = file_name(FileKind::seal, 0, meta.seq);
    auto builder = TRY(kv::Builder::create(shelf_.path(name), SEAL_TABLES));
    ChunkWriter chunks(builder);
    struct SlotRange {
        Slot slot;
        int64_t min_ms;
        int64_t max_ms;
    };
    std::vector<SlotRange> ranges;
    model::SampleColumns samples;
    model::SampleColumns newer;
    std::vector<Slot> slots;
    std::vector<EpochMark> marks;
    const size_t bound = head.slot_bound();
    constexpr size_t STEP = 256;
    for (size_t begin = 0; begin < bound; begin += STEP) {
        slots.clear();
        for (size_t s = begin; s < std::min(bound, begin + STEP); s++)
            slots.push_back(static_cast<Slot>(s));
        head.mark(slots, ALL_TIME, marks);
        for (size_t i = 0; i < slots.size(); i++) {
            if (marks[i].empty()) continue;
            uint64_t bytes = 0;
            TRY(head.read(slots[i], marks[i], ALL_TIME, samples, newer, bytes));
            SlotRange range{slots[i], std::numeric_limits<int64_t>::max(), std::numeric_limits<int64_t>::min()};
            for (const auto* layer : {&samples, &newer}) {
                if (layer->empty()) continue;
                TRY(chunks.add(slots[i], layer == &newer, *layer));
                range.min_ms = std::min(range.min_ms, layer->times_ms.front());
                range.max_ms = std::max(range.max_ms, layer->times_ms.back());
            }
            if (range.min_ms <= range.max_ms) ranges.push_back(range);
        }
    }
    TRY(chunks.finish());
    std::vector<Slot> defined = head.changed_slots;
    label_copies_.begin_file(next.manifest, name);
    for (const SlotRange& r : ranges)
        if (!std::ranges::binary_search(head.changed_slots, r.slot) && label_copies_.add(r.slot))
            defined.push_back(r.slot);
    std::ranges::inplace_merge(defined, defined.begin() + std::ssize(head.changed_slots));
    TRY(write_series_table(builder, index_, defined));
    TRY(write_metadata_table(builder, head.changed_metadata));
    ExemplarWriter exemplars(builder, SEAL_EXM);
    for (const auto& [slot, of_slot] : head.exemplars().all())
        TRY(exemplars.add(slot, of_slot));
    TRY(exemplars.finish());
    const ChunkTotals& totals = chunks.totals();
    meta.min_ms = totals.samples > 0 ? totals.min_ms : 0;
    meta.max_ms = totals.samples > 0 ? totals.max_ms : 0;
    meta.samples = totals.samples;
    meta.series = ranges.size();
    TRY(builder.append(META, "meta", meta.encode()));
    shelf_.crash_point("seal.before_sync");
    const uint64_t bytes = TRY(builder.finish());
    const std::shared_lock lock(index_.mutex());
    for (const SlotRange& r : ranges)
        index_.widen(r.slot, r.min_ms, r.max_ms);
    return FileEntry{name, FileKind::seal, meta.seq, 0, 0, meta.min_ms, meta.max_ms, meta.series, meta.samples, bytes};
}

Result<uint64_t> MetricStoreImpl::write_series_file(const std::string& name,
                                                    uint64_t seq,
                                                    const std::vector<Slot>& slots) {
    std::vector<model::MetricMetadata> metadata;
    {
        const std::lock_guard lock(metadata_mutex_);
        for (const auto& [key, m] : metadata_)
            metadata.push_back(m);
    }
    auto builder = TRY(kv::Builder::create(shelf_.path(name), SEAL_TABLES));
    TRY(write_series_table(builder, index_, slots));
    TRY(write_metadata_table(builder, metadata));
    PartMeta meta;
    meta.kind = FileKind::series;
    meta.seq = seq;
    meta.series = slots.size();
    TRY(builder.append(META, "meta", meta.encode()));
    return builder.finish();
}

}  // namespace belfry::store
