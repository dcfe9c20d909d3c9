#pragma once

#include "base/corruption.h"
#include "base/file.h"
#include "journal/block_map.h"
#include "journal/format.h"

#include <atomic>
#include <memory>
#include <string>

namespace belfry::journal {

/// One segment or archive file. Shared by the log and by readers under way, so that a retired one lives until they are done.
class Segment {
  public:
    std::string path;  // of the .seg or .arc file
    SegmentHeader header;
    std::unique_ptr<File> file;
    /// Of the open segment: guarded by the log's mutex; of a closed one: immutable. An archive has only `used_bytes` and
    /// `next_index`.
    SegmentIndex index;
    BlockMap map;  // guarded by the log's mutex
    std::atomic<uint64_t> allocated_bytes{0};

    [[nodiscard]] static std::string file_name(uint64_t sequence) { return fmt::format("{:020}.seg", sequence); }
    [[nodiscard]] std::string index_path() const { return path.substr(0, path.size() - 3) + "idx"; }
    [[nodiscard]] std::string map_path() const { return path.substr(0, path.size() - 3) + "map"; }
    [[nodiscard]] BlockMap::Of content() const { return {header.salt, index.used_bytes}; }
};

[[nodiscard]] Result<SegmentHeader> read_segment_header(const File& file);

/// One page of a block map, copied under the log's lock so that it can be read without it.
struct PageRead {
    std::shared_ptr<const Segment> segment;
    PartitionId partition = 0;
    BlockMap::Page page;
    std::shared_ptr<const File> map_file;  // null: `entries` has them
    std::string entries;

    PageRead(std::shared_ptr<const Segment> of, PartitionId id, const BlockMap::Run& run, const BlockMap::Page& one);
    [[nodiscard]] Result<std::vector<BlockPlace>> places() const;
    /// Adds these blocks of the page to `out`, and counts corrupt ones as skipped, or fails with `damaged`. Bodies longer than
    /// `head_bytes` are cut there, and their checksum is not verified.
    [[nodiscard]] Status read(std::span<const BlockPlace> blocks,
                              uint32_t head_bytes,
                              OnCorruption on_corruption,
                              LogSlice& out) const;
};

}  // namespace belfry::journal
