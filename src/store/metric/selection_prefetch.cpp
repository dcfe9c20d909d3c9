// Loads the pages of a selection's parts with concurrent requests to their origin.
#include "store/metric/selection.h"

namespace belfry::store {

std::optional<kv::MissHandler> StoreSelection::prefetch_on_miss(size_t i, model::TimeRange range) const {
    if (refs_.empty() || !view_->parts[refs_.front().part]->file->cached()) return std::nullopt;
    return std::optional<kv::MissHandler>(std::in_place, [this, i, range] { prefetch(i, range); });
}

// Only in slices, because a query may end at one of its limits.
void StoreSelection::prefetch(size_t first, model::TimeRange range) const {
    constexpr size_t SERIES_MIN = 1'024;
    constexpr size_t SLICES_MAX = 4;
    constexpr size_t REFS_PER_ITEM = 64;
    constexpr uint64_t COLUMN_BYTES_MAX = 16 << 20;
    if (first < prefetched_series_) return;
    const size_t end = std::min(size(), first + std::max(SERIES_MIN, size() / SLICES_MAX + 1));
    prefetched_series_ = end;
    std::vector<PartRef> refs;
    for (size_t i = first; i < end; ++i) {
        if (!has_records(i)) {
            refs.insert(refs.end(), refs_.begin() + refs_begin_[i], refs_.begin() + refs_begin_[i + 1]);
            continue;
        }
        for (const Levels& levels : levels_of(i)) {
            bool fits = false;
            const PartRef* const records = choose(levels, fits);
            if (fits || levels.is_replaced())
                refs.push_back(*records);
            else
                refs.insert(refs.end(), levels.received.begin(), levels.received.end());
            refs.insert(refs.end(), levels.later.begin(), levels.later.end());
        }
    }
    std::ranges::sort(refs, {}, [](const PartRef& ref) { return std::pair(ref.part, ref.id); });
    std::vector<size_t> starts;
    for (size_t r = 0; r < refs.size(); ++r)
        if (r == 0 || refs[r].part != refs[r - 1].part || r - starts.back() == REFS_PER_ITEM) starts.push_back(r);
    starts.push_back(refs.size());
    ColumnCache columns(COLUMN_BYTES_MAX);
    kv::fetch_concurrently(0, starts.size() - 1, [&](size_t item) -> Status {
        for (size_t r = starts[item]; r < starts[item + 1]; ++r)
            TRY(touch(refs[r], range, columns));
        return {};
    });
}

Status StoreSelection::touch(const PartRef& ref, model::TimeRange range, ColumnCache& columns) const {
    const MetricFile& part = *view_->parts[ref.part];
    if (part.meta.min_ms >= range.to_ms || part.meta.max_ms < range.from_ms) return {};
    ChunkReader reader(*part.file, part.number, columns, ReadContext::strict());
    ReadCounts counts;
    model::SampleRecords records;
    if (part.meta.resolution_ms != 0)
        return reader.read_records(ref.id, static_cast<int64_t>(part.meta.resolution_ms), range, records, counts);
    if (segments_ && TRY(reader.summarize(ref.id, *segments_, range, records, counts))) return {};
    model::SampleColumns older;
    model::SampleColumns newer;
    return reader.read(ref.id, range, older, newer, counts);
}

}  // namespace belfry::store
