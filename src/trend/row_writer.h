#pragma once

#include "ingest/metric_sink.h"
#include "trend/row_table.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::trend {

/// Writes rows as samples, by the way in that all samples take.
class RowWriter {
  public:
    RowWriter(ingest::MetricSink sink, int64_t interval_ms);

    /// What all rows have counted up to `time_ms`. A row's first samples stand behind zeros one interval earlier, so that
    /// `rate` and `increase` see its first spans, too. False when some were not written: the next call has their counts.
    bool write(std::string_view tenant, RowTable& table, int64_t time_ms);
    /// Writes and removes the counts of late spans (late_spans.h). False when some remain for the next call.
    bool write_late(std::string_view tenant, RowTable& table, uint64_t sequence);

  private:
    /// Slots of one row that are in the batch.
    struct LateRange {
        Row* row = nullptr;
        uint32_t first = 0;
        uint32_t last = 0;
    };
    void add_series(uint8_t family, size_t column, const std::string& key);
    void add_late(const Family& family, const std::string& key, const LateRange& range, uint64_t sequence);
    [[nodiscard]] bool is_full(const Family& family, const std::string& key) const;
    /// Empties the batch.
    bool send(std::string_view tenant);
    void add(const Family& family, const std::string& key, Row& row, int64_t time_ms);
    bool flush(std::string_view tenant, const Family& family, int64_t time_ms);

    const ingest::MetricSink sink_;
    const int64_t interval_ms_;
    ingest::WireBatch batch_;
    std::string wires_;                              // the batch refers to it: never grows past its first size
    std::vector<std::pair<Row*, bool>> batch_rows_;  // with or without an exemplar
};

}  // namespace belfry::trend
