#pragma once

#include "base/file.h"
#include "journal/format.h"

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace belfry::journal {

// NAME.map, beside a segment or an archive. It is rebuilt from the block headers when it is missing or does not match.
//
//   head       u32 magic "BFMP" | u32 crc32c of the rest of the head and the directory | u32 version 1 | u32 salt of the file |
//              u64 bytes of the file that it covers | u64 bytes of the directory
//   directory  for each partition: id | page count | zigzag time of its last block | pages
//   page       offset | offsets | position | bytes of the file that it spans | zigzag newest time | bytes of bodies | blocks |
//              bytes of its entries | u32 crc32c of its entries
//   entries    of all pages, in the same order. For each block: (bytes since the previous block) / 8 | bytes of the body |
//              offsets since the previous block | record count | zigzag time since the previous block (the first: since 0)
//
// Numbers without a type are varints.

/// Where a block is, and what retention needs to know about it.
struct BlockPlace {
    uint64_t position = 0;
    uint64_t offset = 0;
    int64_t time_ms = 0;
    uint32_t body_bytes = 0;
    uint32_t record_count = 0;

    [[nodiscard]] static BlockPlace of(const BlockHeader& block, uint64_t at) {
        return {at, block.offset, block.time_ms, block.body_bytes, block.record_count};
    }
    [[nodiscard]] uint64_t total_bytes() const { return BlockHeader{.body_bytes = body_bytes}.total_bytes(); }
    [[nodiscard]] uint64_t next_offset() const { return offset + record_count; }
};

/// The exact position of every committed block in one file, by partition, so that a read touches no other partition's bytes.
/// For a closed file only the directory is in memory. Not thread-safe.
class BlockMap {
  public:
    /// Consecutive blocks of one partition.
    struct Page {
        uint64_t offset = 0;
        uint64_t end_offset = 0;
        uint64_t position = 0;
        uint64_t end_position = 0;
        int64_t newest_ms = 0;
        uint64_t body_bytes = 0;
        uint64_t entries_at = 0;  // in `file()`; without one, in `Run::entries`
        uint32_t entries_crc = 0;
        uint16_t entries_bytes = 0;
        uint16_t blocks = 0;
    };
    /// All blocks of one partition. It has at least one page.
    struct Run {
        std::vector<Page> pages;
        std::string entries;
        uint64_t body_bytes = 0;
        uint64_t blocks = 0;
        int64_t last_ms = 0;

        /// The pages that have offsets from `offset` on.
        [[nodiscard]] std::span<const Page> pages_from(uint64_t offset) const;
        /// The space that the blocks from `offset` on take, interpolated within a page. 0 only if there are none.
        [[nodiscard]] uint64_t stored_bytes_from(uint64_t offset) const;
    };
    /// Ties a map to the content of one file.
    struct Of {
        uint32_t salt = 0;
        uint64_t used_bytes = 0;
    };
    enum class Entries { on_disk, in_memory };

    /// `damaged` if it is corrupt or describes other content.
    [[nodiscard]] static Result<BlockMap> open(FileSystem& files, const std::string& path, Of of, Entries entries);
    /// These two need the entries in memory.
    void add(PartitionId partition, const BlockPlace& block);
    [[nodiscard]] std::string encode(Of of) const;

    [[nodiscard]] const std::map<PartitionId, Run>& runs() const { return runs_; }
    /// Null if the partition has no blocks here.
    [[nodiscard]] const Run* find(PartitionId partition) const;
    /// Null while the entries are in memory.
    [[nodiscard]] const std::shared_ptr<const File>& file() const { return file_; }
    [[nodiscard]] static std::vector<BlockPlace> decode_entries(const Page& page, std::string_view entries);

  private:
    std::map<PartitionId, Run> runs_;
    std::shared_ptr<const File> file_;
};

/// Visits the headers of the readable blocks in the bytes [from, to) of a file. It skips fillers and corrupt ranges.
struct HeaderRange {
    uint32_t salt = 0;
    uint64_t from = 0;
    uint64_t to = 0;
};
[[nodiscard]] Status each_header(const File& file,
                                 const HeaderRange& range,
                                 const std::function<void(const BlockHeader&, uint64_t position)>& visit);

}  // namespace belfry::journal
