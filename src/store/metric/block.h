#pragma once

#include "base/result.h"
#include "codec/zstd_frames.h"
#include "store/kv/builder.h"
#include "store/kv/read_file.h"
#include "store/shelf/read_context.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

// Records are packed into blocks of whole pages. A block:
//
//   u32 crc32c of what follows | u16 count | u16 end[count - 1] | [u16 id delta[count]] | records
//
// `end` is where a record ends, counted from the first record; the last one ends with the block, so a record of any size
// fits alone in a block. Two kinds of tables:
//   dense   record i; key: u32 BE number of the first record
//   by id   several records an id, ids ascending; key: u32 BE first id, u32 BE block number; id deltas count from the first id
//
// From file version 2, records that zstd shrinks by a third, such as those of idle series and empty buckets, have compressed blocks:
//
//   u32 crc32c | u16 0 | u16 count | u16 size of the content | a zstd frame of: u16 size[count] | [u16 id gap[count]] | records

/// Fills one table with blocks. Records come in order.
class BlockWriter {
  public:
    enum class Kind { dense, by_id };
    /// Blocks are closed at about `pages` pages or `records_max` records, where the last page is fullest.
    BlockWriter(kv::Builder& builder, size_t table, Kind kind, size_t pages, size_t records_max);
    /// Before the first record. For tables that are mostly read in order, because one record then costs a whole block.
    void enable_compression() { zstd_ = std::make_unique<codec::ZstdWriter>(ZSTD_LEVEL); }
    /// Dense: the next record.
    [[nodiscard]] Status add(std::string_view record);
    [[nodiscard]] Status add(uint32_t id, std::string_view record);
    [[nodiscard]] Status finish();

  private:
    static constexpr int ZSTD_LEVEL = 3;

    [[nodiscard]] bool is_full() const;
    [[nodiscard]] Status emit_next();
    /// Appends `value`, the block of the first `count` records.
    [[nodiscard]] Status emit(size_t count, std::string value);
    [[nodiscard]] size_t best_count() const;
    [[nodiscard]] size_t count_within(size_t block_bytes) const;
    [[nodiscard]] std::string plain_block(size_t count) const;
    [[nodiscard]] std::string compressed_block(size_t count) const;
    [[nodiscard]] size_t size_with(size_t count, size_t bytes) const;

    kv::Builder& builder_;  // outlives this
    const size_t table_;
    const Kind kind_;
    const size_t pages_;
    const size_t records_max_;
    std::vector<uint32_t> ids_;
    std::vector<uint32_t> ends_;
    std::string bytes_;
    uint32_t first_ = 0;  // dense: number of the first waiting record
    uint32_t block_ = 0;
    std::unique_ptr<codec::ZstdWriter> zstd_;
    size_t plain_blocks_left_ = 0;  // until compression is tried again
};

/// A block that was checked. Views live as long as the file, or, if it is compressed, as a copy of this.
class Block {
  public:
    [[nodiscard]] static Result<Block> parse(std::string_view body, bool by_id);
    [[nodiscard]] size_t count() const { return count_; }
    [[nodiscard]] bool is_compressed() const { return content_ != nullptr; }
    [[nodiscard]] std::string_view record(size_t i) const;
    [[nodiscard]] uint16_t id_delta(size_t i) const;
    /// The first record whose id delta is not below `delta`.
    [[nodiscard]] size_t lower_bound(uint32_t delta) const;

  private:
    [[nodiscard]] static Result<Block> decompress(std::string_view body, bool by_id);

    std::shared_ptr<const std::string> content_;
    size_t count_ = 0;
    const char* ends_ = nullptr;
    const char* deltas_ = nullptr;
    std::string_view records_;
};

/// Calls `visit(id, record)` for every record of a table by id, except those in corrupt blocks that `context` skips.
[[nodiscard]] Status for_each_by_id(const kv::ReadFile& file,
                                    size_t table,
                                    const ReadContext& context,
                                    const std::function<Status(uint32_t id, std::string_view record)>& visit);
/// Above every id in such a table, even if its last block is corrupt.
[[nodiscard]] Result<uint64_t> id_bound(const kv::ReadFile& file, size_t table);

/// Reads a dense table; remembers the last block. One thread.
class DenseReader {
  public:
    DenseReader(const kv::ReadFile& file, size_t table) : file_(file), table_(table) {}
    /// `corrupt` when there is no such record. Valid until the next call.
    [[nodiscard]] Result<std::string_view> record(uint32_t number);

  private:
    const kv::ReadFile& file_;  // outlives this
    const size_t table_;
    uint32_t first_ = 0;
    Block block_;
};

/// Reads a table by id; remembers the last block, so that ascending ids are cheap. One thread.
class IdReader {
  public:
    /// `context` decides whether a corrupt block is skipped, and outlives this.
    IdReader(const kv::ReadFile& file, size_t table, const ReadContext& context)
        : file_(file), table_(table), context_(context) {}
    /// Appends the records of `id`, in order. They are valid until the next call.
    [[nodiscard]] Status records(uint32_t id, std::vector<std::string_view>& out);

  private:
    [[nodiscard]] Status load(const kv::ReadFile::Entry& entry);
    const kv::ReadFile& file_;  // outlives this
    const size_t table_;
    const ReadContext& context_;
    std::optional<kv::ReadFile::Cursor> cursor_;
    uint32_t first_ = 0;
    uint32_t last_ = 0;
    Block block_;
    /// By block number: those of the current call and the two before, which an id at a block's border reads again.
    std::vector<std::pair<uint32_t, Block>> decompressed_;
    size_t next_ = 0;  // the record behind the last one that was found
    bool loaded_ = false;
};

}  // namespace belfry::store
