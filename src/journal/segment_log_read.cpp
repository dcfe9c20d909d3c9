// Reads of one partition, from archives and segments.
#include "journal/segment_log_impl.h"

namespace belfry::journal {

namespace {
constexpr size_t READ_PAGES_MAX = 4096;
constexpr size_t TRIM_PAGES = 16;  // copied at a time
}  // namespace

void SegmentLog::Impl::each_file(const std::function<bool(const std::shared_ptr<Segment>&)>& visit) const {
    for (const auto& archive : archives)
        if (!visit(archive)) return;
    for (const auto& segment : segments)
        if ((segment == segments.back() || segment->index.next_index > archived_below) && !visit(segment)) return;
}

std::vector<PageRead> SegmentLog::Impl::pages(PartitionId partition,
                                              uint64_t offset,
                                              uint64_t limit_bytes,
                                              size_t count_max) const {
    std::vector<PageRead> out;
    uint64_t bytes = 0;
    each_file([&](const std::shared_ptr<Segment>& segment) {
        const BlockMap::Run* const run = segment->map.find(partition);
        if (run == nullptr) return true;
        for (const BlockMap::Page& page : run->pages_from(offset)) {
            if (page.offset >= offset) bytes += page.body_bytes;
            offset = page.end_offset;
            out.emplace_back(segment, partition, *run, page);
            if (bytes >= limit_bytes || out.size() == count_max) return false;
        }
        return true;
    });
    return out;
}

Result<LogSlice> SegmentLog::read(const ReadFrom& from) const {
    const Impl& m = *impl_;
    uint64_t left = std::max<uint64_t>(from.limit_bytes, 1);
    std::shared_lock lock(m.mutex);
    uint64_t offset = std::max(from.offset, m.start_of(from.partition));
    const std::vector<PageRead> pages = m.pages(from.partition, offset, left, READ_PAGES_MAX);
    const Segment* const verified = recovery_.clean_shutdown ? nullptr : m.segments.back().get();
    lock.unlock();
    LogSlice out;
    out.next_offset = from.offset;
    bool is_first = true;
    for (const PageRead& page : pages) {
        const std::vector<BlockPlace> places = TRY(page.places());
        const auto first = std::ranges::upper_bound(places, offset, {}, &BlockPlace::next_offset);
        auto last = first;
        for (; last != places.end() && left > 0 && (is_first || last->body_bytes <= left); ++last) {
            left -= std::min<uint64_t>(left, last->body_bytes);
            is_first = false;
        }
        TRY(page.read({first, last}, page.segment.get() == verified ? from.head_bytes : UINT32_MAX, m.on_corruption(),
                      out));
        if (last != places.end() || left == 0) break;
        offset = page.page.end_offset;
    }
    return out;
}

Result<TrimPoint> SegmentLog::trim_point(const Trim& trim) const {
    const Impl& m = *impl_;
    TrimPoint out{.offset = trim.from, .time_ms = std::nullopt};
    std::shared_lock lock(m.mutex);
    const uint64_t from = std::max(trim.from, m.start_of(trim.partition));
    uint64_t end = from;
    m.each_file([&](const std::shared_ptr<Segment>& segment) {
        const BlockMap::Run* const run = segment->map.find(trim.partition);
        if (run == nullptr) return true;
        if (run->pages.front().offset >= end)
            out.kept_bytes += run->body_bytes;
        else
            for (const BlockMap::Page& page : run->pages_from(end))
                out.kept_bytes += page.body_bytes;
        end = std::max(end, run->pages.back().end_offset);
        return true;
    });
    std::vector<PageRead> pages = m.pages(trim.partition, from, UINT64_MAX, TRIM_PAGES);
    lock.unlock();
    for (uint64_t at = from; !pages.empty();) {
        for (const PageRead& next : pages) {
            const BlockMap::Page& page = next.page;
            // `drop_bytes` may be reached within a page.
            const bool is_whole = page.offset >= at && (out.dropped_bytes >= trim.drop_bytes ||
                                                        out.dropped_bytes + page.body_bytes <= trim.drop_bytes);
            if (!is_whole || !out.drop(trim, page.end_offset, page.newest_ms, page.body_bytes)) {
                for (const BlockPlace& block : TRY(next.places())) {
                    if (block.next_offset() <= at) {
                        if (at == from) out.kept_bytes -= std::min<uint64_t>(out.kept_bytes, block.body_bytes);
                    } else if (block.offset >= end ||
                               !out.drop(trim, block.next_offset(), block.time_ms, block.body_bytes)) {
                        out.time_ms = block.time_ms;
                        return out;
                    }
                }
            }
            at = page.end_offset;
        }
        lock.lock();
        pages = m.pages(trim.partition, at, UINT64_MAX, TRIM_PAGES);
        lock.unlock();
    }
    return out;
}

std::vector<uint64_t> SegmentLog::live_bytes(std::span<const uint64_t> live_from) const {
    const Impl& m = *impl_;
    const std::shared_lock lock(m.mutex);
    std::vector<uint64_t> out(m.table.size());
    m.each_file([&](const std::shared_ptr<Segment>& segment) {
        for (const auto& [id, run] : segment->map.runs())
            if (id < out.size()) out[id] += run.stored_bytes_from(id < live_from.size() ? live_from[id] : 0);
        return true;
    });
    return out;
}

std::vector<PartitionState> SegmentLog::partitions() const {
    const Impl& m = *impl_;
    const std::shared_lock lock(m.mutex);
    std::vector<PartitionState> out;
    out.reserve(m.table.size());
    for (const PartitionBase& p : m.table)
        out.push_back({.name = p.name, .id = p.id, .begin_offset = p.next_offset, .end_offset = p.next_offset});
    size_t archives_left = m.archives.size();
    m.each_file([&](const std::shared_ptr<Segment>& segment) {
        if (archives_left-- > 0) {
            for (const auto& [id, run] : segment->map.runs())
                out[id].begin_offset = std::min(out[id].begin_offset, run.pages.front().offset);
            return true;
        }
        const std::vector<PartitionBase>& oldest = segment->header.partitions;
        for (PartitionState& p : out) {
            const uint64_t in_segments = p.id < oldest.size() ? oldest[p.id].next_offset : 0;
            p.begin_offset = std::max(std::min(p.begin_offset, in_segments), m.start_of(p.id));
        }
        return false;
    });
    return out;
}

}  // namespace belfry::journal
