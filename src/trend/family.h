#pragma once

#include "ingest/metric/wire_batch.h"
#include "model/metric_batch.h"
#include "model/span.h"
#include "trend/latency_sketch.h"

#include <array>
#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::trend {

// What trends count. A row has a set of labels and numbers, its cells; each of its measures is written as one series (a
// counter) or as those of a classic histogram.

/// Buckets of durations: up to 0.5 ms, 1 ms, 2 ms ... 32.768 s, and longer.
inline constexpr size_t BUCKET_COUNT = 18;
[[nodiscard]] size_t bucket_of(int64_t duration_ns);

/// Cells of a histogram: the sum in nanoseconds, then the buckets, each for itself.
inline constexpr size_t HISTOGRAM_CELLS = 1 + BUCKET_COUNT;
inline void observe(uint64_t* histogram, int64_t duration_ns) {
    histogram[0] += static_cast<uint64_t>(duration_ns);
    ++histogram[1 + bucket_of(duration_ns)];
}

/// Cells of the extremes and the spread of durations. The first two have what came since the last sample, as nanoseconds and one,
/// so that 0 is none; the third is the bits of a double, the sum of squares of seconds.
inline constexpr size_t SPREAD_CELLS = 3;
void observe_spread(uint64_t* spread, int64_t duration_ns);

struct Measure {
    std::string_view name;  // without _bucket, _sum, _count
    model::MetricType type = model::MetricType::counter;
    size_t cell = 0;  // its first
    std::string_view unit;
    std::string_view help;
    size_t outcomes = 0;  // a counter has this many cells, and a series with the label `outcome` for each
};

struct Family {
    uint8_t number = 0;  // in files and in the bytes of a series
    std::span<const std::string_view> labels;
    std::span<const Measure> measures;
    size_t cells = 0;
    size_t example_cell = 0;  // the histogram whose buckets have exemplars
    /// These two begin anew with each sample: see SPREAD_CELLS. 0: there are none.
    size_t spread_cell = 0;
    size_t scope_labels = 0;  // the last labels, which checkpoints before version 3 lack
    int8_t schema = LatencySketch::SCHEMA;
    bool is_cumulative = false;  // the sketch is a counter, and is the family's histogram
    /// If set, a row has one sample per window with activity. Its first cell is the end of the open window, or 0.
    int64_t window_ms = 0;
};

/// The names are those of Tempo's metrics generator, so that Grafana's views of it work.
[[nodiscard]] const Family& span_family();
inline constexpr size_t SPAN_CALLS = 0;
inline constexpr size_t SPAN_BYTES = 1;
inline constexpr size_t SPAN_LATENCY = 2;
inline constexpr size_t SPAN_SPREAD = SPAN_LATENCY + HISTOGRAM_CELLS;
[[nodiscard]] const Family& edge_family();
inline constexpr size_t EDGE_CALLS = 0;
inline constexpr size_t EDGE_FAILED = 1;
inline constexpr size_t EDGE_SERVER = 2;
inline constexpr size_t EDGE_CLIENT = EDGE_SERVER + HISTOGRAM_CELLS;
/// What turns the span counts of a service into call counts. A counter cannot be decreased, so these are separate series.
[[nodiscard]] const Family& correction_family();
inline constexpr size_t CORRECTIONS = 0;  // the sum of the others; a row is written only if its first cell is not 0
inline constexpr size_t WRAPPER_CALLS = 1;
inline constexpr size_t WRAPPER_ERRORS = 2;
inline constexpr size_t LATE_ERRORS = 3;

/// Belfry's own service metrics. Only captured requests can have an unknown outcome.
[[nodiscard]] const Family& request_family();
[[nodiscard]] const Family& captured_request_family();
inline constexpr size_t OUTCOME_COUNT = 3;  // success, error, unknown
inline constexpr size_t REQUESTS = 1;       // by outcome, as written
inline constexpr size_t REQUESTS_EXACT =
    REQUESTS + OUTCOME_COUNT;  // signed; lower after the correction of a written request
/// The latency of a whole service for each minute and each quarter of an hour.
[[nodiscard]] const Family& minute_rollup_family();
[[nodiscard]] const Family& quarter_rollup_family();
inline constexpr size_t RANK_SEEN_MS = 1;  // of the latter: the time of the last span of each `request_rank`
[[nodiscard]] const Family& info_family();
/// Captured calls to a service that sends spans, which the service graph attributes to `user`. Has the cells of an edge.
[[nodiscard]] const Family& untraced_call_family();
/// Counters of capture, with one cell each.
[[nodiscard]] const Family& http_response_family();
[[nodiscard]] const Family& unparsed_traffic_family();
[[nodiscard]] const Family& capture_gap_family();

/// The value of the label `span_kind`.
[[nodiscard]] std::string_view kind_label(model::SpanKind kind);

/// One series of a row.
struct Column {
    enum class Reads : uint8_t { counter, bucket, sum, count, extreme, squares, sketch, one };
    Reads reads = Reads::counter;
    size_t cell = 0;         // of the counter or the histogram
    size_t bucket = 0;       // Reads::bucket
    std::string metric;      // as written
    std::string_view bound;  // its label `le`; "" has none
    std::string_view outcome = {};
};
[[nodiscard]] std::span<const Column> columns_of(const Family& family);
/// Whether it has a float value now: extremes have none when nothing came since the last sample, and a sketch never has.
[[nodiscard]] bool has_value(const Column& column, std::span<const uint64_t> cells);
[[nodiscard]] double value_of(const Column& column, std::span<const uint64_t> cells);

/// Whether the bytes are a row's key: a sized value for each label, of lengths that `put_label` gives.
[[nodiscard]] bool is_key(const Family& family, std::string_view bytes);
/// Appends a value of a key: text that the metric store takes, cut at LABEL_BYTES_MAX.
void put_label(std::string& key, std::string_view text);
inline constexpr size_t LABEL_BYTES_MAX = 1'024;

/// Added to the family's number in the bytes of a series that has the label late="true" (late_spans.h).
inline constexpr uint8_t LATE_SERIES = 0x80;
/// The bytes of a series: u8 number of the family | u8 its column | the row's key, the sized values of the family's labels.
/// The key of captured requests has one more value, the label `capture_node`.
[[nodiscard]] const ingest::LabelDecoder& trend_label_decoder();

}  // namespace belfry::trend
