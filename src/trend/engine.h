#pragma once

#include "base/result.h"
#include "ingest/metric_sink.h"
#include "model/span.h"
#include "trend/row_writer.h"
#include "trend/service_graph.h"
#include "trend/service_requests.h"
#include "trend/span_dedup.h"
#include "trend/span_metrics.h"
#include "trend/trend_config.h"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>

namespace belfry::trend {

/// Makes trends of spans. What it writes depends on the records and their times alone: the sample at a multiple of the
/// interval has all that was logged before, so who reads the log again writes the same samples again. One thread.
class TrendEngine {
  public:
    TrendEngine(TrendConfig config, ingest::MetricSink sink);

    /// The spans of one record of that tenant, and when it was logged. `span_bytes`: the size of each, where it is known.
    void apply(std::string_view tenant,
               const model::SpanBatch& batch,
               int64_t time_ms,
               std::span<const uint32_t> span_bytes = {});
    /// Everything that was logged before has been applied: writes what is due.
    void advance(int64_t time_ms);

    /// Where a saved state stands in the log.
    struct Position {
        uint64_t counted = 0;    // all records below are in the counts
        uint64_t read_from = 0;  // those from here on have to be read again: calls may wait for their other end
        friend bool operator==(const Position&, const Position&) = default;
    };
    /// All counts, as state_format.h has them. With the waiting spans, no record has to be read again.
    [[nodiscard]] std::string save(Position position, bool with_waiting_spans = false) const;
    /// Into a new engine. After an error it is as new.
    [[nodiscard]] Result<Position> load(std::string_view bytes);
    /// After `load`, for each record that is counted and has to be read again; then `caught_up`.
    void read_again(std::string_view tenant, const model::SpanBatch& batch, int64_t time_ms);
    void caught_up();
    /// Drops all counts.
    void clear();
    /// Records that were logged so long before a state was saved have no part in it but their counts.
    [[nodiscard]] int64_t reach_ms() const { return 2 * (config_.pair_ms + config_.interval_ms); }

    /// The time of the newest samples.
    [[nodiscard]] int64_t written_ms() const { return written_ms_; }
    [[nodiscard]] uint64_t row_count() const { return span_rows_.used + edge_rows_.used; }

  private:
    static constexpr size_t TABLE_COUNT = 7;
    struct Tenant {
        explicit Tenant(TrendEngine& engine);
        SpanMetrics spans;
        ServiceGraph graph;
        ServiceRequests requests;
        RowTable info;
        const std::array<RowTable*, TABLE_COUNT> tables;  // of the members above, by family number
    };
    Tenant& tenant(std::string_view name);
    [[nodiscard]] int64_t begin_of(int64_t time_ms) const { return time_ms - time_ms % config_.interval_ms; }
    [[nodiscard]] bool waits() const;
    void settle(int64_t time_ms, bool counting);
    void write(int64_t time_ms);
    void write_late(int64_t time_ms);
    /// Calls `write_tenant` for every tenant, on several threads if there are many. Returns whether all calls succeeded.
    bool write_tenants(const std::function<bool(RowWriter&, std::string_view name, Tenant&)>& write_tenant);
    [[nodiscard]] bool read(std::string_view body, uint32_t version, Position& position);

    const TrendConfig config_;
    RowBudget span_rows_;
    RowBudget edge_rows_;
    RowBudget info_rows_;
    WindowBudget waiting_;
    const ingest::MetricSink sink_;
    RowWriter writer_;
    std::map<std::string, Tenant, std::less<>> tenants_;
    int64_t time_ms_ = 0;     // of the newest record
    int64_t written_ms_ = 0;  // the last time for which samples were written; 0: none yet
    SpanDedup dedup_;
    SpanDedup replay_dedup_;        // of `read_again`, whose spans are all in `dedup_`
    std::vector<uint8_t> skipped_;  // of one record; keeps its memory
    uint64_t late_sequence_ = 0;    // of the last write of late spans
    bool late_write_failed_ = false;
};

}  // namespace belfry::trend
