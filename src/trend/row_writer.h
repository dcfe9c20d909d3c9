#pragma once

#include "ingest/metric_sink.h"
#include "trend/row_table.h"

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::trend {

/// Writes rows as samples, by the way in that all samples take.
class RowWriter {
  public:
    /// No zero precedes `start_ms`, where it would look like a reset among an earlier process's samples.
    RowWriter(ingest::MetricSink sink, int64_t interval_ms, int64_t start_ms = INT64_MIN);

    /// What all rows have counted up to `time_ms`. A row's first samples stand behind zeros one interval earlier, so that
    /// `rate` and `increase` see its first spans, too. False when some were not written: the next call has their counts.
    bool write(std::string_view tenant, RowTable& table, int64_t time_ms);
    /// The same for several tables, which share batches and so an fsync.
    bool write(std::string_view tenant, std::span<RowTable* const> tables, int64_t time_ms);
    /// Writes and removes the counts of late spans (late_spans.h). False when some remain for the next call.
    bool write_late(std::string_view tenant, RowTable& table, uint64_t sequence);

  private:
    /// Slots of one row that are in the batch.
    struct LateRange {
        Row* row = nullptr;
        uint32_t first = 0;
        uint32_t last = 0;
    };
    struct BatchRow {
        const Family* family = nullptr;
        Row* row = nullptr;
        bool with_example = false;
    };
    void add_sketch(const Family& family, const LatencySketch& sketch, int64_t time_ms);
    void add_series(uint8_t family, size_t column, const std::string& key);
    void add_late(const Family& family, const std::string& key, const LateRange& range, uint64_t sequence);
    [[nodiscard]] bool is_full(const Family& family, const std::string& key) const;
    /// A follower's sink discards the batch: it neither accepts nor rejects a sample.
    enum class Sent : uint8_t { failed, discarded, stored };
    /// Empties the batch.
    Sent send(std::string_view tenant);
    /// The time of the zeros that precede the row's samples at `time_ms`; 0 if it needs none.
    [[nodiscard]] int64_t zero_time_ms(const Row& row, int64_t time_ms) const;
    void add(const Family& family, const std::string& key, Row& row, int64_t time_ms);
    bool flush(std::string_view tenant, int64_t time_ms);

    const ingest::MetricSink sink_;
    const int64_t interval_ms_;
    const int64_t start_ms_;
    ingest::WireBatch batch_;
    std::string wires_;  // the batch refers to it: never grows past its first size
    std::vector<BatchRow> batch_rows_;
};

}  // namespace belfry::trend
