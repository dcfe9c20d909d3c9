#include "journal/verify.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "journal/segment.h"
#include "journal/segment_scan.h"

namespace belfry::journal {
namespace {

constexpr uint64_t INDEX_BYTES_MAX = 1ULL << 30;

/// A read-only view of a file that calls `pace` before each read.
class PacedFile final : public File {
  public:
    PacedFile(const File& file, const ReadPace& pace) : file_(file), pace_(pace) {}

    Result<size_t> pread(char* out, size_t count, uint64_t offset) const override {
        if (pace_) TRY(pace_(count));
        return file_.pread(out, count, offset);
    }
    Result<uint64_t> size() const override { return file_.size(); }
    Result<size_t> pwritev(std::span<const std::string_view>, uint64_t) override { return read_only(); }
    Status sync_data() override { return read_only(); }
    Status allocate(uint64_t, uint64_t) override { return read_only(); }
    Status truncate(uint64_t) override { return read_only(); }

  private:
    static Error read_only() { return make_error(Code::internal, "the file is read-only"); }

    const File& file_;      // outlives this
    const ReadPace& pace_;  // outlives this
};

Error corrupt_block_at(uint64_t position) {
    return make_error(Code::damaged, "checksum mismatch in the block at byte {}", position);
}

/// Everything from the header to `end` must be intact blocks.
Status verify_blocks(const File& file, const SegmentHeader& header, uint64_t end) {
    std::string bytes;
    for (uint64_t at = header.header_bytes; at < end;) {
        char head[BLOCK_HEADER_BYTES];
        TRY(read_exactly(file, head, sizeof head, at));
        const auto block = BlockHeader::decode(head);
        if (!block || block->salt != header.salt || block->total_bytes() > end - at) return corrupt_block_at(at);
        bytes.resize(block->body_bytes);
        TRY(read_exactly(file, bytes.data(), bytes.size(), at + sizeof head));
        if (crc32c(bytes) != block->body_crc) return corrupt_block_at(at);
        at += block->total_bytes();
    }
    return {};
}

/// Where the blocks of a closed segment end. Nothing for the open segment, whose index is outdated, or without an index.
Result<std::optional<uint64_t>> closed_end(FileSystem& files, const std::string& path, const SegmentHeader& header) {
    const std::string directory = parent_dir(path);
    const std::string own = Segment::file_name(header.sequence);
    const bool is_closed = std::ranges::any_of(TRY(files.list(directory)), [&](const std::string& name) {
        return name == "clean" || (name.ends_with(".seg") && name > own);
    });
    const std::optional<uint64_t> unknown;
    if (!is_closed) return unknown;
    const auto bytes = read_file(files, path.substr(0, path.size() - 3) + "idx", INDEX_BYTES_MAX);
    if (!bytes.ok()) return unknown;
    std::vector<PartitionBase> table;
    const auto index = SegmentIndex::decode(*bytes, header, table);
    return index.ok() ? std::optional(index->used_bytes) : unknown;
}

}  // namespace

Status verify_segment(FileSystem& files, const std::string& path, const ReadPace& pace) {
    const auto opened = TRY(files.open(path, OpenMode::read));
    const PacedFile file(*opened, pace);
    const SegmentHeader header = TRY(read_segment_header(file));
    if (header.version == JOURNAL_VERSION_ARCHIVE) return verify_blocks(file, header, TRY(file.size()));
    if (const auto end = TRY(closed_end(files, path, header))) return verify_blocks(file, header, *end);
    const SegmentScan scan = TRY(scan_segment(file, header));
    return scan.index.holes.empty() ? Status() : corrupt_block_at(scan.index.holes.front().from_byte);
}

Status verify_block_map(FileSystem& files, const std::string& path) {
    // A map of other content is outdated, not corrupt, so it is compared with the content that it names itself.
    char head[24];
    TRY(read_exactly(*TRY(files.open(path, OpenMode::read)), head, sizeof head, 0));
    const BlockMap::Of content{.salt = get_le<uint32_t>(head + 12), .used_bytes = get_le<uint64_t>(head + 16)};
    const Result<BlockMap> map = BlockMap::open(files, path, content, BlockMap::Entries::in_memory);
    if (map.ok()) return {};
    return map.error().code == Code::damaged ? make_error(Code::damaged, "checksum mismatch") : map.error();
}

}  // namespace belfry::journal
