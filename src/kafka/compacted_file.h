#pragma once

#include "base/corruption.h"
#include "base/file.h"
#include "queue/queue.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

// Records of a partition of which each key has only the newest one left, as batches at their old offsets. A file is written
// whole, synced and given its name; it never changes.
//
//   head    8 "BFYCMP01" | u64 begin | u64 end | u64 records | i64 latest batch time, ms | u64 place of the index |
//           u32 its places | u32 CRC-32C of the head
//   batch   u64 offset | i64 batch time, ms | u32 offsets that it stands for | u32 bytes | a batch of Kafka's
//   index   (u64 offset | u64 place)*, one for each block of about 64 KiB of batches |
//           (u64 2^64 - 1 | u64 CRC-32C of the block)*, in the same order | u32 CRC-32C
//
// The batch time is its append time, or, if it has tombstones, when it was first compacted. Earlier releases always wrote the latter.
// Integers are little-endian. Offsets in [begin, end) that no batch has are gone.
// To earlier releases, the block checksums are index entries past every offset. Their files have none, so only the checksums of
// Kafka's batches are verified there.
// Earlier versions also relocated the records of uncompacted topics to such files, with each batch's append time.

inline constexpr std::string_view COMPACTED_PREFIX = "compacted-";  // then the topic's number, '-', and the partition's
/// Second names of these files in another directory, for a snapshot. Until the log is copied, too, nothing may leave it.
[[nodiscard]] Status link_compacted(FileSystem& files, const std::string& from, const std::string& to);

struct CompactedBatch {
    uint64_t offset = 0;
    uint32_t offsets = 1;
    int64_t compacted_ms = 0;  // the batch time
    std::string_view bytes;
};

/// Any thread.
class CompactedFile {
  public:
    /// `damaged` when it is not whole.
    [[nodiscard]] static Result<std::shared_ptr<const CompactedFile>> open(
        FileSystem& files, const std::string& path, OnCorruption on_corruption = OnCorruption::skip);

    [[nodiscard]] uint64_t begin() const { return begin_; }
    [[nodiscard]] uint64_t end() const { return end_; }
    [[nodiscard]] uint64_t records() const { return records_; }
    /// The latest `compacted_ms`; in files of earlier releases, record timestamps count too.
    [[nodiscard]] int64_t newest_ms() const { return newest_ms_; }
    [[nodiscard]] uint64_t bytes() const { return index_at_; }
    /// Batches that reach behind `offset`, at most about so many bytes, one at least; none: there is nothing more.
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read(uint64_t offset, uint64_t bytes) const;
    /// All batches in their order, until `visit` returns an error.
    [[nodiscard]] Status each(const std::function<Status(const CompactedBatch&)>& visit) const;
    /// `damaged` describes the first corrupt block. `pace` may be empty.
    [[nodiscard]] Status verify(const ReadPace& pace) const;

  private:
    CompactedFile() = default;
    struct Place {
        uint64_t offset = 0;
        uint64_t at = 0;
        std::optional<uint32_t> crc;
    };
    /// The batches of the block that `index_[block]` points to. They are views of `buffer`.
    [[nodiscard]] Result<std::vector<CompactedBatch>> decode_block(size_t block, std::string& buffer) const;
    /// The same, but it reports a corrupt block and applies `on_corruption_`.
    [[nodiscard]] Result<std::vector<CompactedBatch>> read_block(size_t block, std::string& buffer) const;

    std::string path_;
    OnCorruption on_corruption_ = OnCorruption::skip;
    std::unique_ptr<File> file_;
    uint64_t begin_ = 0;
    uint64_t end_ = 0;
    uint64_t records_ = 0;
    int64_t newest_ms_ = 0;
    uint64_t index_at_ = 0;
    std::vector<Place> index_;
};

/// Writes such a file; nothing of it has the name before `finish`. One thread.
class CompactedWriter {
  public:
    [[nodiscard]] static Result<std::unique_ptr<CompactedWriter>> open(FileSystem& files, std::string path);
    /// Deletes an unfinished file.
    ~CompactedWriter();
    CompactedWriter(const CompactedWriter&) = delete;
    CompactedWriter& operator=(const CompactedWriter&) = delete;

    [[nodiscard]] Status add(const CompactedBatch& batch, uint64_t records);
    [[nodiscard]] uint64_t bytes() const { return written_ + buffer_.size(); }
    /// It replaces the one before, durably.
    [[nodiscard]] Status finish(uint64_t begin, uint64_t end);

  private:
    CompactedWriter(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
    [[nodiscard]] Status write_out();

    FileSystem& files_;  // outlives this
    const std::string path_;
    std::unique_ptr<File> file_;
    std::string buffer_;
    uint64_t written_ = 0;  // `buffer_` comes there
    uint64_t records_ = 0;
    int64_t newest_ms_ = 0;
    uint64_t indexed_at_ = 0;
    std::string index_;
    std::vector<uint32_t> block_crcs_;
};

}  // namespace belfry::kafka
