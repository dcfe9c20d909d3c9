#include "journal/segment.h"

#include "base/hash.h"
#include "base/log.h"
#include "journal/stats.h"

namespace belfry::journal {

Result<SegmentHeader> read_segment_header(const File& file) {
    std::string bytes(SEGMENT_HEADER_ALIGN, '\0');
    TRY(read_exactly(file, bytes.data(), bytes.size(), 0));
    const uint64_t needed = SegmentHeader::bytes_needed(bytes);
    if (needed > bytes.size() && needed <= SEGMENT_HEADER_BYTES_MAX) {
        bytes.resize(needed);
        TRY(read_exactly(file, bytes.data(), bytes.size(), 0));
    }
    return SegmentHeader::decode(bytes);
}

namespace {

Status report_damage(const Segment& segment, uint64_t position, std::string_view what, OnCorruption on_corruption) {
    static LogLimiter limiter;
    bad_blocks.add();
    const std::string problem = fmt::format("checksum mismatch in the block at byte {}", position);
    report_corruption(segment.path, problem);
    if (on_corruption == OnCorruption::fail) return make_error(Code::damaged, "{}: {}", segment.path, problem);
    uint64_t suppressed = 0;
    if (!limiter.allow(&suppressed)) return {};
    log_error("journal", "corrupt block skipped",
              {{"file", segment.path}, {"byte", position}, {"what", what}, {"suppressed", suppressed}});
    return {};
}

}  // namespace

PageRead::PageRead(std::shared_ptr<const Segment> of,
                   PartitionId id,
                   const BlockMap::Run& run,
                   const BlockMap::Page& one)
    : segment(std::move(of)), partition(id), page(one), map_file(segment->map.file()) {
    if (!map_file) entries = run.entries.substr(page.entries_at, page.entries_bytes);
}

Result<std::vector<BlockPlace>> PageRead::places() const {
    if (!map_file) return BlockMap::decode_entries(page, entries);
    std::string bytes(page.entries_bytes, '\0');
    bytes_read.add(bytes.size());
    if (read_exactly(*map_file, bytes.data(), bytes.size(), page.entries_at).ok() && crc32c(bytes) == page.entries_crc)
        return BlockMap::decode_entries(page, bytes);
    // The map is only an index: its corruption must not cost records.
    std::vector<BlockPlace> out;
    TRY(each_header(*segment->file, {segment->header.salt, page.position, page.end_position},
                    [&](const BlockHeader& block, uint64_t at) {
                        if (block.partition == partition) out.push_back(BlockPlace::of(block, at));
                    })
            .context("read {}", segment->path));
    return out;
}

Status PageRead::read(std::span<const BlockPlace> blocks,
                      uint32_t head_bytes,
                      OnCorruption on_corruption,
                      LogSlice& out) const {
    const auto bytes_of = [&](const BlockPlace& block) {
        return block.body_bytes > head_bytes ? BLOCK_HEADER_BYTES + head_bytes : block.total_bytes();
    };
    uint64_t total = 0;
    for (const BlockPlace& block : blocks)
        total += bytes_of(block);
    if (total == 0) return {};
    const auto buffer = std::make_shared<std::string>(total, '\0');
    bytes_read.add(total);
    for (size_t i = 0, filled = 0; i < blocks.size();) {  // one call for adjacent blocks
        const uint64_t from = blocks[i].position;
        uint64_t count = 0;
        for (; i < blocks.size() && blocks[i].position == from + count; ++i)
            count += bytes_of(blocks[i]);
        TRY(read_exactly(*segment->file, buffer->data() + filled, count, from).context("read {}", segment->path));
        filled += count;
    }
    out.buffers.push_back(buffer);
    const char* next = buffer->data();
    for (const BlockPlace& block : blocks) {
        const char* const bytes = std::exchange(next, next + bytes_of(block));
        const auto h = BlockHeader::decode(bytes);
        const std::string_view body(bytes + BLOCK_HEADER_BYTES, std::min(block.body_bytes, head_bytes));
        if (!h || h->salt != segment->header.salt || h->partition != partition || h->offset != block.offset ||
            h->body_bytes != block.body_bytes) {
            TRY(report_damage(*segment, block.position, "header", on_corruption));
            continue;
        }
        if (body.size() == h->body_bytes && crc32c(body) != h->body_crc) {
            TRY(report_damage(*segment, block.position, "body", on_corruption));
            continue;
        }
        if (h->offset > out.next_offset) out.skipped_records += h->offset - out.next_offset;
        out.blocks.push_back({.index = h->index,
                              .offset = h->offset,
                              .partition = h->partition,
                              .record_count = h->record_count,
                              .flags = h->flags & 0xffff,
                              .term = h->term,
                              .time_ms = h->time_ms,
                              .body = body});
        out.next_offset = h->next_offset();
    }
    if (const uint64_t end = blocks.back().next_offset(); end > out.next_offset)
        out.skipped_records += end - std::exchange(out.next_offset, end);
    return {};
}

}  // namespace belfry::journal
