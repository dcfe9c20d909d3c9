#pragma once

#include "store/kv/builder.h"
#include "store/kv/read_file.h"
#include "store/kv/verify.h"
#include "store/shelf/manifest.h"
#include "store/trace/block_format.h"
#include "store/trace/block_reader.h"
#include "store/trace/block_writer.h"
#include "store/trace/seen_counts.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

namespace belfry::store {

// A file of the trace store: tables of store/kv. Tenants and the blocks of each are numbered from 0; keys are big-endian.
//
//   meta   "meta" -> message: 1 version (1)
//   dir    u32 tenant -> CRC | message: 1 name  2 block, repeated: 1 traces  2 spans  3 first start  4 last end
//            5 least and 6 greatest last start of a trace  7 least and 8 greatest duration  9 kinds  10 statuses (bits)
//   head   u32 tenant, u32 block -> CRC | head of the block (block_format.h)
//   data   u32 tenant, u32 block -> streams of the block
//   tid    u32 tenant -> CRC | count x u32 hash of a trace id, ascending | count x u32 block
//   join   u32 tenant -> CRC | traces of which older files or other blocks have spans, too: 16 B id | i64 first start | i64 last start |
//            i64 last end
//   seen   u32 tenant -> CRC | operations and keys (seen_counts.h)
//
// CRC is the CRC-32C of what follows it; times are zigzag varints in messages. Blocks lie in the order of the last starts of
// their traces.

inline constexpr uint64_t TRACE_FILE_VERSION = 1;

struct JoinedTrace {
    model::TraceId id{};
    int64_t begin_ns = 0;
    int64_t newest_ns = 0;
    int64_t end_ns = 0;
};

/// A file that is open. Any thread.
class TraceFile {
  public:
    struct Tenant {
        std::string name;
        std::vector<BlockSummary> blocks;
        std::string_view index;
        std::vector<JoinedTrace> joined;
        int64_t begin_ns = INT64_MAX;
        int64_t end_ns = INT64_MIN;
    };

    [[nodiscard]] static Result<std::shared_ptr<const TraceFile>> open(const std::string& directory,
                                                                       const std::string& name,
                                                                       kv::Origin* origin = nullptr);

    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] const kv::ReadFile& kv() const { return *file_; }
    [[nodiscard]] const std::vector<Tenant>& tenants() const { return tenants_; }
    /// Its place in `tenants`; nothing: it has no spans here.
    [[nodiscard]] std::optional<uint32_t> find_tenant(std::string_view name) const;
    /// Blocks that may have spans of the trace, ascending.
    void find_blocks(uint32_t tenant, const model::TraceId& id, std::vector<uint32_t>& out) const;
    [[nodiscard]] bool may_have(uint32_t tenant, const model::TraceId& id) const;
    /// Its filter is valid as long as this.
    [[nodiscard]] Result<BlockHead> head(uint32_t tenant, uint32_t block) const;
    /// The head with only its filter and duration bounds.
    [[nodiscard]] Result<BlockHead> filters(uint32_t tenant, uint32_t block) const;
    [[nodiscard]] Result<std::string_view> streams(uint32_t tenant, uint32_t block) const;
    [[nodiscard]] Result<SeenCounts> seen(uint32_t tenant) const;

  private:
    [[nodiscard]] Status read_directory();
    [[nodiscard]] Result<std::string_view> value(size_t table, std::string_view key) const;

    std::string name_;
    std::shared_ptr<const kv::ReadFile> file_;
    std::vector<Tenant> tenants_;  // by name
};

/// A `kv::CheckValues`.
[[nodiscard]] Status check_trace_values(const std::string& path, const kv::Pace& pace, kv::Findings& out);

/// Writes such a file, tenant by tenant in the order of their names. One thread.
class TraceFileWriter {
  public:
    /// A block is closed behind the trace with which it has so many spans (or so much of large texts). With twice as many a
    /// span takes 2 % less, and a trace that is read by its id twice as long.
    static constexpr uint32_t BLOCK_SPANS = 8'192;
    static constexpr uint64_t BLOCK_TEXT_BYTES = 16ULL << 20;
    /// Likewise with so many distinct attribute keys, which take about 500 bytes each when the block is read.
    static constexpr size_t BLOCK_COLUMNS = 16'384;
    /// Longer traces are cut.
    static constexpr uint32_t PIECE_SPANS_MAX = 65'536;

    [[nodiscard]] static Result<std::unique_ptr<TraceFileWriter>> create(const std::string& path, int level);
    TraceFileWriter(kv::Builder builder, int level) : builder_(std::move(builder)), blocks_(level) {}

    void begin_tenant(std::string_view name);
    /// Traces in the order of their last starts, none of them older than what was added before. The last block is closed at the
    /// end. `left_out`: indexes of spans of joined traces, ascending.
    [[nodiscard]] Status add(const SpanTable& table,
                             std::span<const uint64_t> text_hashes,
                             std::span<const uint32_t> traces,
                             std::span<const uint32_t> left_out = {});
    [[nodiscard]] Status end_tenant();
    /// The size of the file; fills in what the writer knows of an entry.
    [[nodiscard]] Result<uint64_t> finish(FileEntry& entry);

  private:
    [[nodiscard]] Status close_block(const SpanTable& table, std::span<const uint64_t> text_hashes);
    void count_columns(const SpanTable& table, const SpanTable::Span& span);
    [[nodiscard]] uint64_t large_text_bytes(const SpanTable& table, const SpanTable::Span& span);

    kv::Builder builder_;
    SpanBlockWriter blocks_;
    uint32_t tenant_ = 0;
    std::string tenant_name_;
    std::vector<BlockSummary> summaries_;
    std::vector<std::pair<uint32_t, uint32_t>> index_;  // hash, block
    std::vector<JoinedTrace> joined_;
    SeenCounts seen_;
    FileEntry totals_;
    // of the block that is being filled
    std::vector<SpanBlockWriter::Piece> pieces_;
    std::vector<uint32_t> spans_;
    uint64_t text_bytes_ = 0;              // of large texts
    std::unordered_set<uint32_t> shapes_;  // these two: only if the table has more than BLOCK_COLUMNS
    size_t columns_ = 0;                   // an upper bound
    SpanOrder order_;
    SpanBlockWriter::Output block_;
};

}  // namespace belfry::store
