#include "journal/block_map.h"

#include "base/bytes.h"
#include "base/hash.h"

namespace belfry::journal {

namespace {

constexpr uint32_t MAP_MAGIC = 0x504d4642;  // "BFMP"
constexpr uint32_t MAP_VERSION = 1;
constexpr size_t HEAD_BYTES = 32;
constexpr uint16_t PAGE_BLOCKS = 128;             // under 1 KB to read, and half a byte of memory per block
constexpr uint64_t PAGE_BODY_BYTES = 4ULL << 20;  // bounds the error of `stored_bytes_from`

uint64_t stored_bytes(uint64_t body_bytes, uint64_t blocks) {
    return body_bytes + blocks * (BLOCK_HEADER_BYTES + BLOCK_ALIGN / 2);
}

bool read_page(ByteReader& in, BlockMap::Page& page) {
    uint64_t offsets = 0;
    uint64_t span = 0;
    uint64_t blocks = 0;
    uint64_t entries_bytes = 0;
    if (!in.varint(&page.offset) || !in.varint(&offsets) || !in.varint(&page.position) || !in.varint(&span) ||
        !in.zigzag64(&page.newest_ms) || !in.varint(&page.body_bytes) || !in.varint(&blocks) ||
        !in.varint(&entries_bytes) || !in.le(&page.entries_crc) || blocks > UINT16_MAX || entries_bytes > UINT16_MAX)
        return false;
    page.end_offset = page.offset + offsets;
    page.end_position = page.position + span;
    page.blocks = static_cast<uint16_t>(blocks);
    page.entries_bytes = static_cast<uint16_t>(entries_bytes);
    return true;
}

}  // namespace

std::span<const BlockMap::Page> BlockMap::Run::pages_from(uint64_t offset) const {
    return {std::ranges::upper_bound(pages, offset, {}, &Page::end_offset), pages.end()};
}

uint64_t BlockMap::Run::stored_bytes_from(uint64_t offset) const {
    if (offset <= pages.front().offset) return stored_bytes(body_bytes, blocks);
    uint64_t out = 0;
    for (const Page& page : pages_from(offset)) {
        const uint64_t bytes = stored_bytes(page.body_bytes, page.blocks);
        if (page.offset >= offset) {
            out += bytes;
            continue;
        }
        const double share =
            static_cast<double>(page.end_offset - offset) / static_cast<double>(page.end_offset - page.offset);
        out += 1 + static_cast<uint64_t>(static_cast<double>(bytes) * share);
    }
    return out;
}

const BlockMap::Run* BlockMap::find(PartitionId partition) const {
    const auto at = runs_.find(partition);
    return at == runs_.end() ? nullptr : &at->second;
}

void BlockMap::add(PartitionId partition, const BlockPlace& block) {
    Run& run = runs_[partition];
    if (run.pages.empty() || run.pages.back().blocks == PAGE_BLOCKS || run.pages.back().body_bytes >= PAGE_BODY_BYTES) {
        run.pages.push_back({.offset = block.offset,
                             .end_offset = block.offset,
                             .position = block.position,
                             .end_position = block.position,
                             .newest_ms = block.time_ms,
                             .entries_at = run.entries.size()});
        run.last_ms = 0;
    }
    Page& page = run.pages.back();
    put_varint(run.entries, (block.position - page.end_position) / BLOCK_ALIGN);
    put_varint(run.entries, block.body_bytes);
    put_varint(run.entries, block.offset - page.end_offset);
    put_varint(run.entries, block.record_count);
    put_zigzag(run.entries,
               static_cast<int64_t>(static_cast<uint64_t>(block.time_ms) - static_cast<uint64_t>(run.last_ms)));
    page.end_offset = block.next_offset();
    page.end_position = block.position + block.total_bytes();
    page.newest_ms = std::max(page.newest_ms, block.time_ms);
    page.body_bytes += block.body_bytes;
    page.entries_bytes = static_cast<uint16_t>(run.entries.size() - page.entries_at);
    ++page.blocks;
    run.body_bytes += block.body_bytes;
    ++run.blocks;
    run.last_ms = block.time_ms;
}

std::vector<BlockPlace> BlockMap::decode_entries(const Page& page, std::string_view entries) {
    std::vector<BlockPlace> out;
    out.reserve(page.blocks);
    ByteReader in(entries);
    uint64_t position = page.position;
    uint64_t offset = page.offset;
    uint64_t time_ms = 0;
    uint64_t gap = 0;
    uint64_t body_bytes = 0;
    uint64_t skipped = 0;
    uint64_t records = 0;
    int64_t later_ms = 0;
    while (in.varint(&gap) && in.varint(&body_bytes) && in.varint(&skipped) && in.varint(&records) &&
           in.zigzag64(&later_ms)) {
        time_ms += static_cast<uint64_t>(later_ms);
        out.push_back({.position = position + gap * BLOCK_ALIGN,
                       .offset = offset + skipped,
                       .time_ms = static_cast<int64_t>(time_ms),
                       .body_bytes = static_cast<uint32_t>(body_bytes),
                       .record_count = static_cast<uint32_t>(records)});
        position = out.back().position + out.back().total_bytes();
        offset = out.back().next_offset();
    }
    return out;
}

std::string BlockMap::encode(Of of) const {
    std::string out(HEAD_BYTES, '\0');
    for (const auto& [id, run] : runs_) {
        put_varint(out, id);
        put_varint(out, run.pages.size());
        put_zigzag(out, run.last_ms);
        for (const Page& page : run.pages) {
            put_varint(out, page.offset);
            put_varint(out, page.end_offset - page.offset);
            put_varint(out, page.position);
            put_varint(out, page.end_position - page.position);
            put_zigzag(out, page.newest_ms);
            put_varint(out, page.body_bytes);
            put_varint(out, page.blocks);
            put_varint(out, page.entries_bytes);
            put_le<uint32_t>(out, crc32c(std::string_view(run.entries).substr(page.entries_at, page.entries_bytes)));
        }
    }
    set_le<uint32_t>(&out[0], MAP_MAGIC);
    set_le<uint32_t>(&out[8], MAP_VERSION);
    set_le<uint32_t>(&out[12], of.salt);
    set_le<uint64_t>(&out[16], of.used_bytes);
    set_le<uint64_t>(&out[24], out.size() - HEAD_BYTES);
    set_le<uint32_t>(&out[4], crc32c(std::string_view(out).substr(8)));
    for (const auto& [id, run] : runs_)
        out += run.entries;
    return out;
}

Result<BlockMap> BlockMap::open(FileSystem& files, const std::string& path, Of of, Entries entries) {
    const auto bad = [&](const char* what) { return make_error(Code::damaged, "{}: {}", path, what); };
    std::shared_ptr<const File> file = TRY(files.open(path, OpenMode::read));
    const uint64_t file_bytes = TRY(file->size());
    std::string bytes(HEAD_BYTES, '\0');
    TRY(read_exactly(*file, bytes.data(), HEAD_BYTES, 0));
    const auto directory_bytes = get_le<uint64_t>(&bytes[24]);
    if (get_le<uint32_t>(&bytes[0]) != MAP_MAGIC || get_le<uint32_t>(&bytes[8]) != MAP_VERSION ||
        directory_bytes > file_bytes - HEAD_BYTES)
        return bad("not a block map");
    if (get_le<uint32_t>(&bytes[12]) != of.salt || get_le<uint64_t>(&bytes[16]) != of.used_bytes)
        return bad("describes other content");
    uint64_t entries_at = HEAD_BYTES + directory_bytes;
    bytes.resize(entries == Entries::in_memory ? file_bytes : entries_at);
    TRY(read_exactly(*file, bytes.data() + HEAD_BYTES, bytes.size() - HEAD_BYTES, HEAD_BYTES));
    const std::string_view all = bytes;
    if (crc32c(all.substr(8, entries_at - 8)) != get_le<uint32_t>(&bytes[4])) return bad("bad crc");
    BlockMap out;
    for (ByteReader in(all.substr(HEAD_BYTES, directory_bytes)); !in.done();) {
        uint64_t id = 0;
        uint64_t page_count = 0;
        Run run;
        if (!in.varint(&id) || id >= PARTITIONS_MAX || !in.varint(&page_count) || page_count == 0 ||
            page_count > in.left() || !in.zigzag64(&run.last_ms))
            return bad("bad partition");
        run.pages.resize(page_count);
        for (Page& page : run.pages) {
            if (!read_page(in, page) || page.entries_bytes > file_bytes - entries_at) return bad("bad page");
            page.entries_at = std::exchange(entries_at, entries_at + page.entries_bytes);
            run.body_bytes += page.body_bytes;
            run.blocks += page.blocks;
            if (entries == Entries::on_disk) continue;
            const std::string_view own = all.substr(page.entries_at, page.entries_bytes);
            if (crc32c(own) != page.entries_crc) return bad("bad crc");
            page.entries_at = run.entries.size();
            run.entries += own;
        }
        out.runs_.emplace(static_cast<PartitionId>(id), std::move(run));
    }
    if (entries == Entries::on_disk) out.file_ = std::move(file);
    return out;
}

Status each_header(const File& file,
                   const HeaderRange& range,
                   const std::function<void(const BlockHeader&, uint64_t position)>& visit) {
    constexpr uint64_t WINDOW_BYTES = 16ULL << 10;  // large bodies are not read
    std::string window;
    uint64_t window_at = range.from;
    for (uint64_t at = range.from; at + BLOCK_HEADER_BYTES <= range.to;) {
        if (at + BLOCK_HEADER_BYTES > window_at + window.size()) {
            window.resize(std::min(WINDOW_BYTES, range.to - at));
            window_at = at;
            TRY(read_exactly(file, window.data(), window.size(), at));
        }
        const auto block = BlockHeader::decode(window.data() + (at - window_at));
        if (!block || block->salt != range.salt || block->total_bytes() > range.to - at) {
            at += BLOCK_ALIGN;
            continue;
        }
        if ((block->flags & LogEntry::FILLER) == 0) visit(*block, at);
        at += block->total_bytes();
    }
    return {};
}

}  // namespace belfry::journal
