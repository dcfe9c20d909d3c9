#include "store/trace/block_prefetch.h"

namespace belfry::store {

TraceMerge::Prefetch::Prefetch(TraceMerge& merge, const model::TraceScan& scan, Unit unit, std::vector<Entry> blocks)
    : merge_(merge),
      scan_(scan),
      unit_(unit),
      blocks_(std::move(blocks)),
      lanes_(merge.context_.lanes()),
      // Single spans are valid only during their visit, so they cannot wait for the scan's thread.
      reads_ahead_(lanes_.size() >= 2 && (unit != Unit::spans || scan.make_reducer)),
      ahead_(merge.context_,
             blocks_.size(),
             [this](size_t position, size_t lane) {
                 downloads_.at(position);
                 return read(blocks_[position], lanes_[lane]);
             }),
      downloads_(blocks_.size(), [this](size_t position) { return touch(blocks_[position]); }) {
    const auto is_cached = [](const File& of) { return of.file->kv().cached() != nullptr; };
    if (!reads_ahead_ && std::ranges::none_of(merge.files_, is_cached)) return;
    std::ranges::stable_sort(blocks_, [&](const Entry& a, const Entry& b) { return merge.is_due_after(b, a); });
    for (size_t i = 0; i < blocks_.size(); ++i)
        positions_[{blocks_[i].source, blocks_[i].place}] = i;
}

Result<bool> TraceMerge::Prefetch::consume(const Entry& entry) {
    if (positions_.empty()) return false;
    const size_t position = positions_.at({entry.source, entry.place});
    const std::optional<Prefetched> ready = reads_ahead_ ? ahead_.take(position) : std::nullopt;
    downloads_.at(position);
    if (!ready) return false;
    if (merge_.meter_) TRY(merge_.meter_(ready->spans, ready->stored_bytes));
    if (ready->reducer) TRY(ready->reducer->commit());
    for (const uint32_t place : ready->traces)
        merge_.push_trace(ready->block, place);
    TRY(merge_.charge_memory());
    return true;
}

std::shared_ptr<TraceMerge::Prefetch::Buffer> TraceMerge::Prefetch::free_buffer(Lane& lane) const {
    for (const std::shared_ptr<Buffer>& buffer : lane.buffers)
        if (buffer.use_count() == 1) return buffer;
    return lane.buffers.emplace_back(std::make_shared<Buffer>(merge_.context_));
}

Status TraceMerge::Prefetch::touch(const Entry& entry) const {
    const File& of = merge_.files_[entry.source];
    if (!TRY(merge_.passes_filters(entry, scan_))) return {};
    (void)TRY(of.file->filters(of.tenant, entry.place));
    (void)TRY(of.file->streams(of.tenant, entry.place));
    return {};
}

Result<TraceMerge::Prefetch::Prefetched> TraceMerge::Prefetch::read(const Entry& entry, Lane& lane) const {
    if (merge_.meter_) TRY(merge_.meter_(0, 0));
    Prefetched out;
    if (!TRY(merge_.passes_filters(entry, scan_))) return out;
    const File& of = merge_.files_[entry.source];
    BlockHead head = TRY(of.file->head(of.tenant, entry.place));
    const std::string_view streams = TRY(of.file->streams(of.tenant, entry.place));
    out.spans = head.counts.spans;
    out.stored_bytes = streams.size();
    const std::shared_ptr<Buffer> buffer = free_buffer(lane);
    OpenBlock& block = buffer->block;
    block.reader.begin(std::move(head), streams);
    block.reader.charge_growth_to(
        [own = buffer.get()](uint64_t bytes) { return own->memory.grow_to(own->block.memory_bytes() + bytes); });
    if (scan_.make_reducer) out.reducer = scan_.make_reducer();
    if (unit_ == Unit::spans) {
        const auto reduce = [&](const model::SpanBatch& spans) -> Result<bool> {
            TRY(out.reducer->add(spans));
            return true;
        };
        TRY(merge_.visit_spans(block, entry, scan_, reduce));
    } else if (TRY(merge_.load_candidates(block, entry, scan_))) {
        TRY(select_traces(*buffer, lane.builder, out));
    }
    TRY(buffer->memory.grow_to(block.memory_bytes()));
    if (out.reducer) out.memory_bytes = out.reducer->memory_bytes();
    if (out.traces.empty()) return out;
    out.block = std::shared_ptr<OpenBlock>(buffer, &block);
    out.memory_bytes = block.memory_bytes();
    return out;
}

Status TraceMerge::Prefetch::select_traces(Buffer& buffer, TraceBuilder& builder, Prefetched& out) const {
    const SpanTable& table = buffer.block.table;
    const uint64_t block_bytes = buffer.block.memory_bytes();
    for (uint32_t place = 0; place < table.traces.size(); ++place) {
        if (merge_.joined_.contains(table.traces[place].id)) continue;
        if (!out.reducer && (!scan_.filter || !is_selective(place, out.traces.size()))) {
            out.traces.push_back(place);
            continue;
        }
        builder.clear();
        builder.add(table, table.traces[place]);
        const model::SpanBatch& trace = builder.finish_ordered();
        TRY(buffer.memory.grow_to(block_bytes + batch_bytes(trace)));
        if (trace.spans.empty() || !meets(trace, scan_) || (scan_.filter && !scan_.filter(trace))) continue;
        if (out.reducer)
            TRY(out.reducer->add(trace));
        else
            out.traces.push_back(place);
    }
    return {};
}

}  // namespace belfry::store
