#include "base/hash.h"
#include "journal/segment_log_impl.h"
#include "journal/stats.h"

namespace belfry::journal {

namespace {

constexpr uint64_t WINDOW_BYTES = 1ULL << 20;
constexpr uint64_t HEADS_WINDOW_BYTES = 16ULL << 10;  // when bodies are passed over

/// Reads one segment from block to block.
class BlockWalk {
  public:
    BlockWalk(const Segment& segment, uint64_t end, uint64_t window_bytes)
        : segment_(segment), end_(end), window_bytes_(window_bytes) {}

    Result<BlockHeader> header(uint64_t at) {
        if (at + BLOCK_HEADER_BYTES > end_) return damaged(at);
        const auto h = BlockHeader::decode(TRY(bytes(at, BLOCK_HEADER_BYTES)));
        if (!h || h->salt != segment_.header.salt || at + h->total_bytes() > end_) return damaged(at);
        return *h;
    }
    Result<std::string_view> body(uint64_t at, const BlockHeader& h) {
        const std::string_view out(TRY(bytes(at, BLOCK_HEADER_BYTES + h.body_bytes)) + BLOCK_HEADER_BYTES,
                                   h.body_bytes);
        if (crc32c(out) != h.body_crc) return damaged(at);
        return out;
    }
    [[nodiscard]] const std::shared_ptr<std::string>& buffer() const { return buffer_; }

  private:
    Error damaged(uint64_t at) const {
        bad_blocks.add();
        report_corruption(segment_.path, fmt::format("checksum mismatch in the block at byte {}", at));
        return make_error(Code::corrupt, "{}: the block at byte {} is corrupt", segment_.path, at);
    }
    Result<const char*> bytes(uint64_t at, uint64_t count) {
        if (!buffer_ || at < begin_ || at + count > begin_ + buffer_->size()) {
            buffer_ = std::make_shared<std::string>(std::min(std::max(count, window_bytes_), end_ - at), '\0');
            begin_ = at;
            bytes_read.add(buffer_->size());
            TRY(read_exactly(*segment_.file, buffer_->data(), buffer_->size(), at).context("read {}", segment_.path));
        }
        return static_cast<const char*>(buffer_->data() + (at - begin_));
    }

    const Segment& segment_;
    const uint64_t end_;
    const uint64_t window_bytes_;
    std::shared_ptr<std::string> buffer_;  // slices keep it
    uint64_t begin_ = 0;
};

struct Part {
    std::shared_ptr<const Segment> segment;
    uint64_t end = 0;              // byte
    std::vector<uint64_t> places;  // of some of its blocks, ascending
    uint64_t plain_below = 0;      // index: these blocks are known without a look
};

/// Has only records, and all of the term in which the segment before it ended: the next one begins in the same term, and with
/// as many blocks of partition 0.
bool is_plain(const SegmentHeader& segment, const SegmentHeader& next) {
    return segment.term == next.term && segment.partitions.at(0).next_offset == next.partitions.at(0).next_offset;
}

/// The last of the places whose block has at most this index.
Result<uint64_t> place_before(const Part& part, uint64_t index) {
    uint64_t found = part.segment->header.header_bytes;
    size_t low = 0;
    size_t high = part.places.size();
    while (low < high) {
        const size_t middle = (low + high) / 2;
        BlockWalk walk(*part.segment, part.end, BLOCK_HEADER_BYTES);
        if (TRY(walk.header(part.places[middle])).index <= index) {
            found = part.places[middle];
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return found;
}

}  // namespace

Status SegmentLog::begin_behind(FileSystem& files, Clock& clock, JournalConfig config, const CommittedEnd& end) {
    config.committed_below = end.index + 1;
    Impl log(files, clock, std::move(config), nullptr);
    TRY(files.make_dirs(log.config.directory));
    for (const std::string& name : TRY(files.list(log.config.directory)))
        if (name.ends_with(".seg"))
            return make_error(Code::conflict, "{} already contains a WAL", log.config.directory);
    log.tail = end.index + 1;
    log.last_term = end.term;
    log.table = end.partitions;
    return log.begin_segment();
}

Status SegmentLog::append(std::span<const LogEntry> entries, std::span<const uint64_t> offsets) {
    const auto positions = impl_->append(entries, offsets);
    return positions.ok() ? Status() : positions.error();
}

Status SegmentLog::sync() {
    if (impl_->failed) return make_error(Code::unavailable, "the WAL has failed");
    return impl_->unsynced ? impl_->sync_now() : Status();
}

CommittedEnd SegmentLog::committed_end() const {
    const Impl& m = *impl_;
    const std::shared_lock lock(m.mutex);
    CommittedEnd out{.index = m.high_watermark - 1, .term = m.last_term, .partitions = m.table};
    for (auto block = m.loose.rbegin(); block != m.loose.rend(); ++block) {
        out.partitions[block->partition].next_offset = block->place.offset;
        out.term = block->term_before;
        if (block->declares) out.partitions.pop_back();
    }
    return out;
}

uint32_t SegmentLog::term_before_begin() const {
    const std::shared_lock lock(impl_->mutex);
    return impl_->segments.front()->header.term;
}

uint64_t SegmentLog::begin_index() const {
    const std::shared_lock lock(impl_->mutex);
    return impl_->segments.front()->header.first_index;
}

/// Without bodies a long log is not read but for the segments in which a term or a block of partition 0 begins: of the other
/// blocks only index and term are given.
Result<LogSlice> SegmentLog::read_blocks(const ReadBlocks& from) const {
    const Impl& m = *impl_;
    std::vector<Part> parts;
    {
        const std::shared_lock lock(m.mutex);
        if (from.index < m.segments.front()->header.first_index || from.index >= m.tail)
            return make_error(Code::not_found, "block {} is not in the WAL", from.index);
        uint64_t bytes = 0;
        for (size_t i = 0; i < m.segments.size(); ++i) {
            const std::shared_ptr<Segment>& segment = m.segments[i];
            if (segment->index.next_index <= from.index) continue;
            Part& part = parts.emplace_back(Part{.segment = segment, .end = segment->index.used_bytes, .places = {}});
            if (!from.bodies && i + 1 < m.segments.size() && is_plain(segment->header, m.segments[i + 1]->header))
                part.plain_below = segment->index.next_index;
            if (parts.size() == 1)
                for (const auto& [id, partition] : segment->index.partitions)
                    for (const SegmentIndex::Entry& entry : partition.entries)
                        part.places.push_back(entry.position);
            if (parts.size() > 1) bytes += part.end;
            if (bytes > from.limit_bytes && from.bodies) break;
        }
    }
    std::sort(parts[0].places.begin(), parts[0].places.end());
    LogSlice out;
    uint64_t next = from.index;
    uint64_t left = std::max<uint64_t>(from.limit_bytes, 1);
    for (const Part& part : parts) {
        for (; next < part.plain_below; ++next)
            out.blocks.push_back({.index = next, .term = part.segment->header.term, .body = {}});
        if (part.plain_below != 0) continue;
        uint64_t at = &part == &parts[0] ? TRY(place_before(part, next)) : part.segment->header.header_bytes;
        BlockWalk walk(*part.segment, part.end, from.bodies ? WINDOW_BYTES : HEADS_WINDOW_BYTES);
        while (at < part.end) {
            const BlockHeader h = TRY(walk.header(at));
            const uint64_t block_at = at;
            at += h.total_bytes();
            if (h.index < next) continue;
            if (h.index > next) return make_error(Code::corrupt, "{}: block {} is missing", part.segment->path, next);
            if (!out.blocks.empty() && h.body_bytes > left && from.bodies) return out;
            LogBlock block{.index = h.index,
                           .offset = h.offset,
                           .partition = h.partition,
                           .record_count = h.record_count,
                           .flags = h.flags,
                           .term = h.term,
                           .time_ms = h.time_ms,
                           .body = {}};
            if (from.bodies || h.partition == 0) {
                block.body = TRY(walk.body(block_at, h));
                if (out.buffers.empty() || out.buffers.back() != walk.buffer()) out.buffers.push_back(walk.buffer());
                left -= std::min<uint64_t>(left, h.body_bytes);
            }
            out.blocks.push_back(block);
            ++next;
        }
    }
    return out;
}

}  // namespace belfry::journal
