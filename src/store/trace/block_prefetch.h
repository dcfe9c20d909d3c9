#pragma once

#include "store/kv/prefetch.h"
#include "store/shelf/read_ahead.h"
#include "store/trace/trace_merge.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace belfry::store {

/// Reads, filters and reduces the blocks of one scan on several threads. It never touches a head, so a thread of low priority
/// cannot hold up ingestion. One thread.
class TraceMerge::Prefetch {
  public:
    enum class Unit : uint8_t { traces, spans };
    /// `blocks` are all that the scan may read. `merge` and `scan` outlive this.
    Prefetch(TraceMerge& merge, const model::TraceScan& scan, Unit unit, std::vector<Entry> blocks);

    /// Commits the block's reduction, or queues its traces in the merge. False: the caller has to read the block itself.
    [[nodiscard]] Result<bool> consume(const Entry& entry);

  private:
    /// Reused for another block once the merge has released it.
    struct Buffer {
        explicit Buffer(const ReadContext& context) : memory(context) {}
        OpenBlock block;
        HeldMemory memory;
    };
    struct Lane {
        std::vector<std::shared_ptr<Buffer>> buffers;
        TraceBuilder builder;
    };
    struct Prefetched {
        uint64_t spans = 0;  // these two are for the meter
        uint64_t stored_bytes = 0;
        uint64_t memory_bytes = 0;
        std::unique_ptr<model::SpanReducer> reducer;
        std::shared_ptr<OpenBlock> block;  // null without `traces`
        std::vector<uint32_t> traces;
    };

    [[nodiscard]] std::shared_ptr<Buffer> free_buffer(Lane& lane) const;
    /// Loads the pages that the scan needs of a block.
    [[nodiscard]] Status touch(const Entry& entry) const;
    [[nodiscard]] Result<Prefetched> read(const Entry& entry, Lane& lane) const;
    [[nodiscard]] Status select_traces(Buffer& buffer, TraceBuilder& builder, Prefetched& out) const;

    TraceMerge& merge_;
    const model::TraceScan& scan_;
    const Unit unit_;
    std::vector<Entry> blocks_;                                  // in the order in which they are due
    std::map<std::pair<uint32_t, uint32_t>, size_t> positions_;  // in `blocks_`, by file and number
    std::vector<Lane> lanes_;
    const bool reads_ahead_;
    ReadAhead<Prefetched> ahead_;
    kv::Prefetcher downloads_;
};

}  // namespace belfry::store
