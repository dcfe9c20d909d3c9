#pragma once

#include "cluster/links/read_exchange.h"
#include "datapath/data_path.h"
#include "query/context.h"
#include "shard/directory.h"
#include "shard/evaluation_slots.h"
#include "shard/ingestion_gap.h"
#include "shard/shard_state.h"
#include "shard/wire.h"

#include <functional>
#include <memory>

namespace belfry::shard {

using cluster::ReadExchange;

/// The stores of the querying node's own data path. They hold what was ingested before sharding, and the replicated samples.
inline constexpr uint32_t LOCAL_STORES = UINT32_MAX;

/// Its series, traces and streams may continue in any shard.
[[nodiscard]] inline bool predates_sharding(uint32_t shard) {
    return shard == LOCAL_STORES || shard == ADOPTED_SHARD;
}

/// Grouped by store, except for the changes and the census. The numbers are part of the protocol between nodes.
enum class ReadKind : uint8_t {
    samples,
    label_names,
    label_values,
    series,
    exemplars,
    metric_list,
    metric_metadata,
    partial_query,
    label_pairs,
    cardinality,
    compaction,
    metric_tenants,
    lines,
    line_extents,
    log_volumes,
    partial_range,
    new_lines,
    trace,
    traces,
    partial_series,
    trace_services,
    trace_operations,
    trace_keys,
    trace_values,
    blob,
    trace_blobs,
    metric_changes,
    log_changes,
    trace_changes,
    series_census,
};

/// What a shard has read so far.
struct ReadUsage {
    uint64_t series = 0;
    uint64_t samples = 0;  // or log lines, or spans
};

/// Collects the items of a result into pages. They start small, so that a reader that needs few items causes little work.
class ItemWriter {
  public:
    /// The references outlive this.
    ItemWriter(const ReadExchange::Served& served, const query::Context& context, ReadKind kind);

    template <typename... T>
    [[nodiscard]] Status add(const T&... item) {
        WireWriter{page_}(item...);
        return page_.size() >= page_bytes_ ? flush() : Status();
    }
    template <typename T>
    [[nodiscard]] Status add_each(const std::vector<T>& items) {
        for (const T& item : items)
            TRY(add(item));
        return {};
    }
    [[nodiscard]] Status flush();

  private:
    const ReadExchange::Served& served_;
    const query::Context& context_;
    const bool always_reports_usage_;
    std::string page_;
    size_t page_bytes_;
};

/// A read on the node that has the data.
struct ReadCall {
    ReadKind kind;
    WireReader& arguments;
    datapath::DataPath& path;
    query::Context& context;
    ItemWriter& out;
    uint32_t shard;
    const Clock& clock;
};
// Each is next to the source that sends its calls.
[[nodiscard]] Status serve_metric_read(const ReadCall& call);
[[nodiscard]] Status serve_partial_query(const ReadCall& call);
[[nodiscard]] Status serve_partial_range(const ReadCall& call);
[[nodiscard]] Status serve_partial_series(const ReadCall& call);
[[nodiscard]] Status serve_label_pairs(const ReadCall& call);
[[nodiscard]] Status serve_cardinality(const ReadCall& call);
[[nodiscard]] Status serve_new_lines(const ReadCall& call);
[[nodiscard]] Status serve_changes(const ReadCall& call);
[[nodiscard]] Status serve_series_census(const ReadCall& call);
[[nodiscard]] Status serve_log_read(const ReadCall& call);
[[nodiscard]] Status serve_trace_read(const ReadCall& call);

/// Returns the data path of a shard, or `LOCAL_STORES`, once it has applied the records below `offset`.
using FindDataPath = std::function<Result<std::shared_ptr<datapath::DataPath>>(uint32_t shard, int64_t offset)>;

/// Serves the reads of a node's shards. Any thread.
class ReadServer {
  public:
    /// `clock` outlives this.
    ReadServer(const Clock& clock, const query::BudgetLimits& limits, FindDataPath find);

    [[nodiscard]] Status serve(const ReadExchange::Served& served);

  private:
    const Clock& clock_;
    const std::shared_ptr<query::MemoryPool> client_memory_;
    const std::shared_ptr<query::MemoryPool> background_memory_;
    const FindDataPath find_;
    EvaluationSlots slots_;
};

class ShardStream;
using ShardStreams = std::vector<std::unique_ptr<ShardStream>>;

/// Starts reads for the merged sources. The references outlive it. Any thread.
struct ShardReader {
    const Clock& clock;
    const ShardDirectory& directory;
    ReadExchange& exchange;
    const IngestionGap& ingestion_gap;
    cluster::NodeId self = 0;
    uint32_t shard_count = 0;
    bool pushdown = true;
    /// As `ShardTopic::end_offsets`.
    std::function<Result<std::vector<int64_t>>(int64_t since_ms)> end_offsets;
    /// `LOCAL_STORES` or, after an adoption, `ADOPTED_SHARD`.
    std::function<uint32_t()> earlier_data;
    std::function<cluster::NodeId()> leader;  // `self` without a cluster

    /// The names of the other nodes with this reach, by ID.
    [[nodiscard]] std::map<cluster::NodeId, std::string> peers_with(KafkaReach reach) const {
        auto peers = directory.nodes_with(reach);
        peers.erase(self);
        return peers;
    }

    /// One stream for `earlier_data`, then one for each shard, or for `only`. They contain all that was acknowledged before the
    /// query began. Those of an aggregation must be read to their end, in the order given.
    /// If Kafka cannot confirm the offsets, or during an ingestion gap, the query gets a warning, or fails if it cannot carry one.
    /// It also fails if other nodes may still reach Kafka.
    [[nodiscard]] Result<ShardStreams> open(query::Context& context,
                                            ReadKind kind,
                                            const std::string& arguments,
                                            std::optional<uint32_t> only = std::nullopt) const;

    /// The items of all streams, one after the other. They are charged to the query's memory, and must own their bytes.
    template <typename T>
    [[nodiscard]] Result<std::vector<T>> collect(query::Context& context,
                                                 ReadKind kind,
                                                 const std::string& arguments) const;

    /// As `query::ChangeSource`, for one store of all shards.
    [[nodiscard]] Result<model::DataChanges> changes_since(query::Context& context,
                                                           ReadKind kind,
                                                           const model::Revision& known) const;

    /// How long a query waits for a shard that has no owner.
    static constexpr int64_t OWNER_WAIT_MS = 2'000;
};

/// The items that one shard returns. Errors name the shard. One thread.
class ShardStream {
  public:
    /// Starts the read. The references outlive this.
    ShardStream(const ShardReader& reader, query::Context& context, uint32_t shard, std::string request);
    ~ShardStream();
    ShardStream(const ShardStream&) = delete;
    ShardStream& operator=(const ShardStream&) = delete;

    /// False at the end. Views in the item are valid until the next call.
    template <typename... T>
    [[nodiscard]] Result<bool> next(T&... item) {
        while (in_.done())
            if (!TRY(load_page())) return false;
        TRY(in_.read(item...));
        return true;
    }
    [[nodiscard]] uint32_t shard() const { return shard_; }
    [[nodiscard]] const ReadUsage& usage() const { return usage_; }
    /// From now on, the pages stay charged to the query, because the caller keeps their items.
    void keep_charges() { keeps_charges_ = true; }
    /// An unavailable shard returns no items, and the query gets a warning.
    void allow_omission() { may_be_omitted_ = true; }

  private:
    void start();
    /// Another node than that of the current read has the shard open.
    [[nodiscard]] bool has_moved() const;
    [[nodiscard]] Result<bool> load_page();
    [[nodiscard]] Result<std::optional<std::string>> receive_page();
    [[nodiscard]] Status read_page_header();

    const ShardReader& reader_;
    query::Context& context_;
    const uint32_t shard_;
    const std::string request_;
    const int64_t retry_until_ms_;            // monotonic
    std::optional<ReadExchange::Read> read_;  // empty while the shard has no owner
    cluster::NodeId server_ = 0;              // of `read_`
    std::string page_;
    WireReader in_{std::string_view()};
    ReadUsage usage_;
    uint64_t charged_bytes_ = 0;
    bool has_pages_ = false;
    bool keeps_charges_ = false;
    bool may_be_omitted_ = false;
};

template <typename T>
Result<std::vector<T>> ShardReader::collect(query::Context& context,
                                            ReadKind kind,
                                            const std::string& arguments) const {
    std::vector<T> out;
    for (const auto& stream : TRY(open(context, kind, arguments))) {
        stream->keep_charges();
        for (T item; TRY(stream->next(item));)
            out.push_back(std::move(item));
    }
    return out;
}

}  // namespace belfry::shard
