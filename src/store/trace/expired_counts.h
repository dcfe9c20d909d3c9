#pragma once

#include "store/trace/trace_merge.h"
#include "store/trace/trace_store_config.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

namespace belfry::store {

/// The retention of the first rule that matches the trace's root service, if any does.
[[nodiscard]] std::optional<int64_t> retention_ms_of(const model::SpanBatch& trace,
                                                     std::string_view tenant,
                                                     std::span<const TraceRetentionRule> rules);

/// Adds the names of all these spans.
void count_and_clear(SpanRows& rows, SeenCounts& names);

/// What queries have counted of each file's expired traces, so that they only read what has expired since. Any thread.
class ExpiredCountCache {
  public:
    struct Entry {
        std::map<int64_t, int64_t> counted_to_ns;  // by retention in ms: traces with an earlier last start are counted
        SeenCounts names;
    };
    [[nodiscard]] Entry get(const std::shared_ptr<const TraceFile>& file, uint32_t tenant);
    void put(const std::shared_ptr<const TraceFile>& file, uint32_t tenant, Entry entry);

  private:
    std::mutex mutex_;  // guards files_
    std::map<std::weak_ptr<const TraceFile>, std::map<uint32_t, Entry>, std::owner_less<>> files_;
};

/// Counts the names in a tenant's traces that a retention rule has expired but that are still stored. One query, one thread.
class ExpiredCounter {
  public:
    /// Bounds the latency of a list of names. The next query continues where this one has stopped.
    static constexpr uint64_t FILE_SPANS_MAX = 250'000;

    /// `all`: the whole store. The other arguments outlive this.
    ExpiredCounter(TraceMerge::Sources all,
                   std::string_view tenant,
                   std::span<const TraceRetentionRule> rules,
                   int64_t now_ms,
                   const ReadContext& context);

    /// The file has spans of the tenant. Compaction has already applied the retentions up to `applied_ms` to it.
    [[nodiscard]] Result<SeenCounts> of_file(const std::shared_ptr<const TraceFile>& file,
                                             int64_t applied_ms,
                                             ExpiredCountCache& cache);
    /// `index`: in `all.epochs`. Not cached, because late spans can arrive at any time.
    [[nodiscard]] Result<SeenCounts> of_head(size_t index);

  private:
    [[nodiscard]] Status extend(const std::shared_ptr<const TraceFile>& file,
                                int64_t retention_ms,
                                ExpiredCountCache::Entry& entry);
    /// Whether a source other than `file` may have spans of the trace, and so its root.
    [[nodiscard]] bool is_split(const model::TraceId& id, const TraceFile& file) const;

    const TraceMerge::Sources all_;
    const std::string_view tenant_;
    const std::span<const TraceRetentionRule> rules_;
    const int64_t now_ms_;
    const ReadContext& context_;
    TraceMerge whole_traces_;
    std::map<int64_t, int64_t> cutoffs_ns_;  // by the retention in ms of each of the tenant's rules
    uint64_t file_spans_ = 0;
};

}  // namespace belfry::store
