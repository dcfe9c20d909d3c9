#pragma once

#include "base/bytes.h"
#include "base/hash.h"
#include "base/result.h"
#include "codec/chunk.h"
#include "model/sample.h"
#include "model/sample_record.h"
#include "store/metric/block.h"
#include "store/metric/column_cache.h"
#include "store/metric/format.h"
#include "store/metric/metric_store.h"
#include "store/metric/segments.h"

#include <cstdint>
#include <limits>
#include <string>
#include <unordered_map>

namespace belfry::store {

/// A chunk is encoded in pieces of about PIECE_SAMPLES, so that a query for its end need not decode all of it. Three pieces of
/// 480 cost 1.5 % more bytes than one chunk of 1,440.
inline constexpr size_t PIECE_SAMPLES = 512;

struct ChunkTotals {
    uint64_t samples = 0;
    uint64_t chunks = 0;
    uint64_t columns = 0;
    uint64_t sample_bytes = 0;  // without the time columns
    int64_t min_ms = std::numeric_limits<int64_t>::max();
    int64_t max_ms = std::numeric_limits<int64_t>::min();
};

/// Writes tables slab and tcol of a seal or a part. Ids ascend.
class ChunkWriter {
  public:
    explicit ChunkWriter(kv::Builder& builder);
    /// Only for parts. In a flushed file, the series of a metric are scattered over all blocks.
    void enable_compression() { slab_.enable_compression(); }
    /// The samples of one series, ascending; cut into chunks at round times, so that series with the same times share columns.
    [[nodiscard]] Status add(uint32_t id, bool late, const model::SampleColumns& samples);
    /// The records of one series, ascending by end.
    [[nodiscard]] Status add_records(uint32_t id, std::span<const model::SampleRecord> records);
    /// The number of a time column, which is added unless the file has it.
    [[nodiscard]] Result<uint32_t> column_of(std::span<const int64_t> times);
    [[nodiscard]] Status finish();
    [[nodiscard]] const ChunkTotals& totals() const { return totals_; }

  private:
    /// The samples [begin, begin + count).
    [[nodiscard]] Status add_chunk(
        uint32_t id, bool late, const model::SampleColumns& samples, size_t begin, size_t count);

    struct HashHash {
        size_t operator()(const Hash128& h) const { return h.low; }
    };
    BlockWriter slab_;
    BlockWriter tcol_;
    std::unordered_map<Hash128, uint32_t, HashHash> columns_;
    ChunkTotals totals_;
    std::string record_;
    std::string scratch_;
    std::string side_;
    std::vector<size_t> piece_ends_;
};

/// Reads tables slab and tcol. One thread each.
class ChunkReader {
  public:
    /// `file_number` tells the file from others in `cache`. `context` decides whether corrupt blocks are skipped.
    ChunkReader(const kv::ReadFile& file, uint64_t file_number, ColumnCache& cache, const ReadContext& context);
    /// Appends to `out` the samples of `id` in `range`, and to `newer` those that win over them.
    [[nodiscard]] Status read(uint32_t id,
                              model::TimeRange range,
                              model::SampleColumns& out,
                              model::SampleColumns& newer,
                              ReadCounts& counts);
    /// Replaces `out` by the newest sample of `id` in `range`; false: none, `out` is as it was. Without `with_value` the value is only a stale marker or not.
    [[nodiscard]] Result<bool> read_newest(
        uint32_t id, model::TimeRange range, bool with_value, model::SampleColumns& out, ReadCounts& counts);
    /// Whether `id` has a sample in `range`. Decodes no values, and timestamps only if a chunk reaches beyond both ends.
    [[nodiscard]] Result<bool> has_sample(uint32_t id, model::TimeRange range);
    /// Appends the records of `id` that overlap `range`; of a file of this resolution.
    [[nodiscard]] Status read_records(
        uint32_t id, int64_t span_ms, model::TimeRange range, model::SampleRecords& out, ReadCounts& counts);
    /// Null if it was skipped.
    [[nodiscard]] Result<TimeColumn> all_times(uint32_t column);

    // chunk_summaries.cpp
    /// From the first to the last sample of `id`. None if its chunks can overlap.
    [[nodiscard]] Result<std::optional<model::TimeRange>> ordered_extent(uint32_t id);
    /// Appends records of the samples of `id` in `range`, each within one segment. False if the query needs the samples
    /// themselves, such as histograms; `out` is then unspecified.
    [[nodiscard]] Result<bool> summarize(
        uint32_t id, const Segments& segments, model::TimeRange range, model::SampleRecords& out, ReadCounts& counts);
    /// Appends histograms that have the same total in each segment as the samples. False if no stored total is of use.
    [[nodiscard]] Result<bool> read_histogram_totals(
        uint32_t id, const Segments& segments, model::TimeRange range, model::SampleColumns& out, ReadCounts& counts);

  private:
    struct StoredSummary {
        TimeColumn firsts_ms;  // of each window
        TimeColumn lasts_ms;
        std::string_view bytes;
        size_t usable_windows = 0;  // those within one segment
    };
    /// A window of a summary, or else a range of samples.
    struct PlannedRead {
        std::optional<size_t> window;
        model::TimeRange samples;
    };
    /// Also fills `plan_`.
    [[nodiscard]] Result<StoredSummary> find_summary(uint32_t id, const Segments& segments, model::TimeRange range);
    [[nodiscard]] Result<bool> summarize_chunks(
        uint32_t id, const Segments& segments, model::TimeRange range, model::SampleRecords& out, ReadCounts& counts);
    /// Appends the records of `runs_`.
    [[nodiscard]] Status summarize_runs(ByteReader pieces,
                                        const codec::ChunkSummary& header,
                                        std::span<const int64_t> times_ms,
                                        SummaryKind kind,
                                        model::SampleRecords& out,
                                        ReadCounts& counts);

    struct ChunkHead {
        bool late = false;
        uint32_t column = 0;
        std::string_view side;
    };
    [[nodiscard]] Result<ChunkHead> chunk_head(uint32_t id, ByteReader& in) const;
    struct ColumnHead {
        uint64_t count = 0;
        int64_t first = 0;
        int64_t last = 0;
        std::string_view times;
    };
    [[nodiscard]] Result<ColumnHead> column_head(uint32_t column);
    [[nodiscard]] static Status read_values(
        ByteReader in, size_t count, size_t low, size_t high, std::span<double> out, ReadCounts& counts);
    /// Null when the column has no time in `range`, or was skipped.
    [[nodiscard]] Result<TimeColumn> column(uint32_t column, model::TimeRange range);

    const kv::ReadFile& file_;
    const uint64_t file_number_;
    ColumnCache& cache_;
    const ReadContext& context_;
    IdReader slab_;
    DenseReader tcol_;
    std::vector<std::string_view> records_;
    IdReader summaries_{file_, SUMM, ReadContext::strict()};
    std::vector<PlannedRead> plan_;
    model::SampleRecords windows_;
    std::vector<std::pair<size_t, size_t>> runs_;  // the samples [first, second) of a chunk, for each segment
};

}  // namespace belfry::store
