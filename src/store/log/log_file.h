#pragma once

#include "codec/zstd_frames.h"
#include "store/kv/builder.h"
#include "store/kv/read_file.h"
#include "store/kv/verify.h"
#include "store/log/filter_table.h"
#include "store/log/line_block.h"
#include "store/log/words.h"
#include "store/shelf/manifest.h"
#include "store/shelf/read_context.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::store {

// A file of the log store: tables of store/kv. Tenants, the streams of each and their blocks are numbered from 0; keys are
// big-endian u32.
//
//   meta     "meta" -> message: 1 version (2: blocks may be in columns; 3: runs of letters are packed;
//            4: filters without short words, and columns that refer to others; 5: columns that refer to the line before;
//            6: `filters` replaces `words`)
//   tenants  tenant -> CRC | name
//   streams  tenant, stream -> CRC | message: 1 labels (bytes of model::LabelsView)  2 block, repeated: 1 first time  2 last time
//              3 lines  4 bytes of text  5 lines of each level, packed (line_block.h)  6 lines of periods (block_counts.h)
//   letters  tenant, stream -> CRC | varint blocks | set of the blocks that have other runs of letters than are listed |
//              packed: varint runs x (sized run, set of the blocks that have it); a set is a bit a block, whole bytes (words.h)
//   words    tenant, stream, block -> filter of the words with digits; covered by the page checksums of store/kv
//   filters  the same filters in stripes (filter_table.h)
//   data     tenant, stream, block -> block (line_block.h)
//
// packed: varint bytes | sized: a zstd frame of them. CRC is the CRC-32C of what follows it; times are zigzag varints.
// Streams lie in the order of their labels, blocks in that of their first times.

inline constexpr uint64_t LOG_FILE_VERSION = 6;
/// Runs of letters of fewer blocks are not listed: reading such a list takes as long as looking into the blocks.
inline constexpr size_t LISTED_BLOCKS_LEAST = 16;

/// A file that is open. Any thread.
class LogFile {
  public:
    struct Stream {
        std::string labels;
        std::vector<LineBlockSummary> blocks;
        uint32_t first_block = 0;  // counted across the file
    };
    struct Tenant {
        std::string name;
        std::vector<Stream> streams;
    };
    struct Place {
        uint32_t tenant = 0;
        uint32_t stream = 0;
        uint32_t block = 0;
    };
    /// The token index of a stream, by block. The file has it by run, compressed as a whole.
    struct StreamLetters {
        std::vector<std::string> runs;                // ascending
        std::vector<std::vector<uint32_t>> of_block;  // indexes of `runs`
        std::string incomplete;                       // a set of blocks
        std::shared_ptr<FilterTableReader> filters;
    };

    [[nodiscard]] static Result<std::shared_ptr<const LogFile>> open(const std::string& directory,
                                                                     const std::string& name,
                                                                     kv::Origin* origin = nullptr);

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const kv::ReadFile& kv() const { return *file_; }
    [[nodiscard]] static std::string describe(const Place& place) {
        return fmt::format("tenant {} stream {} block {}", place.tenant, place.stream, place.block);
    }
    [[nodiscard]] const std::vector<Tenant>& tenants() const { return tenants_; }
    /// Null: it has no lines here.
    [[nodiscard]] const Tenant* find_tenant(std::string_view name) const;
    [[nodiscard]] uint32_t number_of(const Tenant& tenant) const {
        return static_cast<uint32_t>(&tenant - tenants_.data());
    }

    /// The bytes behind its CRC; valid as long as this.
    [[nodiscard]] Result<std::string_view> block(const Place& place) const;
    /// Takes time in proportion to the whole stream: call it once for all of its blocks.
    [[nodiscard]] Result<StreamLetters> letters_by_block(uint32_t tenant, uint32_t stream) const;
    /// What the writer was given of the block. `of_stream` is that of its stream in this file.
    [[nodiscard]] Result<BlockWords> words(const Place& place, const StreamLetters& of_stream) const;
    [[nodiscard]] FilterTableReader filter_reader() const;
    /// One value a block: those of `blocks`, but 0 when no line of it can have all of the wanted words. A corrupt index rules
    /// out no block. `filters`, if not null, is a `filter_reader` that the calls for several streams share.
    [[nodiscard]] Result<std::vector<uint8_t>> blocks_with(uint32_t tenant,
                                                           uint32_t stream,
                                                           const WantedWords& wanted,
                                                           std::vector<uint8_t> blocks,
                                                           const ReadContext& context,
                                                           FilterTableReader* filters = nullptr) const;

  private:
    struct LetterTable;
    [[nodiscard]] Status read_directory();
    /// Before version 6. Empty if the block has no words.
    [[nodiscard]] Result<std::string_view> filter(const Place& place) const;
    [[nodiscard]] Result<bool> passes_filter(const Place& place,
                                             const WantedWords& wanted,
                                             FilterTableReader& filters) const;
    [[nodiscard]] uint32_t number_in_file(const Place& place) const;
    [[nodiscard]] Result<LetterTable> letters(uint32_t tenant, uint32_t stream) const;

    std::string name_;
    uint64_t version_ = 0;
    std::shared_ptr<const kv::ReadFile> file_;
    std::vector<Tenant> tenants_;  // by name
};

/// A `kv::CheckValues`.
[[nodiscard]] Status check_log_values(const std::string& path, const kv::Pace& pace, kv::Findings& out);

/// Writes such a file: tenants by name, the streams of each by labels, the blocks of each by time. One thread.
class LogFileWriter {
  public:
    /// Lists the runs of letters of streams with so many blocks.
    [[nodiscard]] static Result<std::unique_ptr<LogFileWriter>> create(const std::string& path, size_t listed_from);
    LogFileWriter(kv::Builder builder, size_t listed_from);

    [[nodiscard]] Status begin_tenant(std::string_view name);
    void begin_stream(std::string_view labels);
    /// `block.bytes` with their CRC.
    [[nodiscard]] Status add(const LineBlockWriter::Output& block);
    [[nodiscard]] Status end_stream();
    /// The size of the file; fills in what the writer knows of an entry.
    [[nodiscard]] Result<uint64_t> finish(FileEntry& entry);

  private:
    kv::Builder builder_;
    FilterTableWriter filters_;
    const size_t listed_from_;
    codec::ZstdWriter zstd_{3};
    uint32_t tenants_ = 0;
    uint32_t streams_ = 0;  // of the last tenant, with the one that is being written
    std::string stream_;    // its message so far
    uint32_t blocks_ = 0;   // of it
    using Letters = std::unordered_map<std::string, std::vector<uint32_t>>;
    Letters letters_;  // blocks that have the run
    std::vector<uint32_t> incomplete_;
    FileEntry totals_;
};

}  // namespace belfry::store
