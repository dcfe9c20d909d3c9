#pragma once

#include "base/result.h"
#include "store/shelf/read_context.h"
#include "store/trace/duration_bounds.h"
#include "store/trace/row_filter.h"
#include "store/trace/span_epoch.h"
#include "store/trace/trace_file.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::store {

/// Told of what a read has decoded; an error ends the read.
using ReadMeter = std::function<Status(uint64_t spans, uint64_t bytes)>;

/// A block of a file, read as far as somebody needs it.
struct OpenBlock {
    SpanBlockReader reader;
    SpanTable table;

    [[nodiscard]] uint64_t memory_bytes() const;
};

/// Blocks that nobody reads any more, for their memory: new pages from the kernel take as long as reading one trace. Any thread.
class SpareBlocks {
  public:
    [[nodiscard]] std::shared_ptr<OpenBlock> take();
    /// Keeps those that nobody else holds, as long as there are few and they are small.
    void give(std::vector<std::shared_ptr<OpenBlock>> blocks);

  private:
    static constexpr size_t KEPT = 2;
    static constexpr size_t KEPT_BYTES_MAX = 8UL << 20;  // each; a block of 8,192 ordinary spans takes half of it
    std::mutex mutex_;                                   // guards blocks_
    std::vector<std::shared_ptr<OpenBlock>> blocks_;
};

/// The traces of one tenant in files and heads, put together from all that have spans of them. One thread.
class TraceMerge {
  public:
    /// Parts of a trace that lie further apart are still found by its id, but a scan may give them one by one.
    static constexpr int64_t JOIN_GAP_NS = 3'600'000'000'000;

    struct Sources {
        std::vector<std::shared_ptr<const TraceFile>> files;   // what came first stands first
        std::vector<std::shared_ptr<const SpanEpoch>> epochs;  // after the files
    };
    /// `context` outlives this. `spare` may be null.
    TraceMerge(Sources sources,
               std::string_view tenant,
               ReadMeter meter,
               const ReadContext& context,
               SpareBlocks* spare = nullptr);
    ~TraceMerge();
    TraceMerge(const TraceMerge&) = delete;
    TraceMerge& operator=(const TraceMerge&) = delete;

    /// An empty batch when there is none; valid until the next call.
    [[nodiscard]] Result<const model::SpanBatch*> find(const model::TraceId& id);

    /// The same with a cache of whole blocks, for many traces that are near each other.
    [[nodiscard]] Result<const model::SpanBatch*> find_one_of_many(const model::TraceId& id) { return find(id, true); }
    /// See `TraceBuilder::keep_sampling_flags`.
    void keep_sampling_flags() { builder_.keep_sampling_flags(); }

    /// By the last start of a trace.
    enum class Order : uint8_t { newest_first, oldest_first };
    /// Each trace that meets the scan, until `visit` returns false.
    using Visit = std::function<Result<bool>(const model::SpanBatch& trace, bool is_joined)>;
    [[nodiscard]] Status scan(const model::TraceScan& scan, Order order, const Visit& visit) {
        return this->scan(scan, order, visit, nullptr);
    }
    /// All traces, the oldest first. A block whose traces are all due before any other is first offered as it is; `visit` sees
    /// them when `visit_block` gives false.
    using VisitBlock = std::function<Result<bool>(const SpanTable& block)>;
    [[nodiscard]] Status scan_all(const Visit& visit, const VisitBlock& visit_block) {
        builder_.keep_sampling_flags();
        return scan({.from_ns = INT64_MIN, .to_ns = INT64_MAX}, Order::oldest_first, visit, visit_block);
    }
    /// The spans that may meet the scan, each once, those of many traces together; without events and links.
    [[nodiscard]] Status scan_spans(const model::TraceScan& scan, const SpanBlockReader::VisitSpans& visit);

  private:
    class Prefetch;
    using Block = OpenBlock;
    /// Something whose traces are due at `newest_ns`: a block that is not open yet, one trace, or one that is to be joined.
    struct Entry {
        enum class Kind : uint8_t { block, block_trace, head_trace, joined };
        int64_t newest_ns = 0;
        Kind kind = Kind::block;
        uint32_t source = 0;
        uint32_t place = 0;
        std::shared_ptr<Block> block;
        model::TraceId id{};
    };
    struct File {
        std::shared_ptr<const TraceFile> file;
        uint32_t tenant = 0;
    };

    [[nodiscard]] static uint64_t batch_bytes(const model::SpanBatch& trace);
    /// Succeeds if the error is corruption of that block and the read may go on without it.
    [[nodiscard]] Status skip(uint32_t file, uint32_t number, const Error& error) const;
    /// Charges the query for the blocks and lists that are held now, and for `extra_bytes`.
    [[nodiscard]] Status charge_memory(uint64_t extra_bytes = 0);
    [[nodiscard]] Result<std::shared_ptr<Block>> open_block(uint32_t file, uint32_t number, BlockHead head);
    [[nodiscard]] Result<std::shared_ptr<Block>> loaded_block(uint32_t file, uint32_t number);
    /// A block of which only that trace is loaded.
    [[nodiscard]] Result<std::shared_ptr<Block>> block_of(const model::TraceId& id, uint32_t file, uint32_t number);
    [[nodiscard]] Result<const model::SpanBatch*> find(const model::TraceId& id, bool one_of_many);
    /// Null when its spans do not meet the scan.
    [[nodiscard]] const model::SpanBatch* trace_of_head(uint32_t epoch, uint32_t place);
    /// What `TraceBuilder::add` wants to know; under the lock of the epoch.
    [[nodiscard]] std::span<const uint8_t> needed_columns(uint32_t epoch, const SpanTable& table);
    void begin_scan(const model::TraceScan& scan, Order order);
    [[nodiscard]] Status scan(const model::TraceScan& scan,
                              Order order,
                              const Visit& visit,
                              const VisitBlock& visit_block);
    [[nodiscard]] bool is_due_alone(const SpanTable& block) const;
    void find_joined(const model::TraceScan& scan);
    /// These three append to `heap_` without ordering it.
    void add_files(const model::TraceScan& scan);
    void add_heads(const model::TraceScan& scan);
    void add_joined();
    /// False: no block or head with spans of the trace has a span that is long enough.
    [[nodiscard]] bool may_be_slow(const model::TraceId& id, const DurationFilter& durations);
    /// Null in that case.
    [[nodiscard]] Result<const model::SpanBatch*> joined_trace(const model::TraceId& id,
                                                               const DurationFilter& durations);
    void push(Entry entry);
    void push_trace(const std::shared_ptr<Block>& block, uint32_t place);
    /// False: the block's filters say that no trace meets the conditions.
    [[nodiscard]] Result<bool> passes_filters(const Entry& entry, const model::TraceScan& scan) const;
    /// Loads the traces that may meet the scan. False: there are none.
    [[nodiscard]] Result<bool> load_candidates(Block& block, const Entry& entry, const model::TraceScan& scan) const;
    [[nodiscard]] bool is_due_after(const Entry& a, const Entry& b) const;
    [[nodiscard]] Result<std::shared_ptr<Block>> searched_block(const Entry& entry, const model::TraceScan& scan);
    [[nodiscard]] model::TraceScan scan_of_block(const Entry& entry, const model::TraceScan& scan) const;
    [[nodiscard]] Status open_entry(const Entry& entry, const model::TraceScan& scan, const VisitBlock& visit_block);
    /// False: `visit` wants no more.
    [[nodiscard]] Result<bool> visit_spans(const Entry& entry,
                                           const model::TraceScan& scan,
                                           const SpanBlockReader::VisitSpans& visit);
    [[nodiscard]] Result<bool> visit_spans(Block& block,
                                           const Entry& entry,
                                           const model::TraceScan& scan,
                                           const SpanBlockReader::VisitSpans& visit) const;

    std::vector<File> files_;
    std::vector<std::shared_ptr<const SpanEpoch>> epochs_;
    const std::string tenant_;
    const ReadMeter meter_;
    const ReadContext& context_;
    HeldMemory memory_;
    SpareBlocks* const spare_;  // outlives this
    TraceBuilder builder_;
    model::SpanNeeds needs_;                          // of the scan and its conditions
    std::vector<std::vector<uint8_t>> head_columns_;  // by epoch: those that are needed
    std::map<uint32_t, RowFilter> head_filters_;      // by epoch; of the scan
    std::vector<uint32_t> slow_heads_;                // epochs whose duration bounds may meet the scan
    /// All that were ever opened: one that nobody holds any more is used again, with its memory.
    std::vector<std::shared_ptr<Block>> blocks_;
    Order order_ = Order::newest_first;
    std::vector<Entry> heap_;
    std::unordered_map<model::TraceId, JoinedTrace, TraceIdHash> joined_;
    /// Blocks from which single traces were taken, the latest last.
    struct Known {
        uint32_t file = 0;
        uint32_t number = 0;
        std::shared_ptr<Block> block;
    };
    std::vector<Known> known_;
    std::vector<uint32_t> found_blocks_;
    std::vector<std::shared_ptr<Block>> held_;  // their texts are in the trace that was found last
};

}  // namespace belfry::store
