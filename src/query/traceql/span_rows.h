#pragma once

#include "query/traceql/exemplars.h"
#include "query/traceql/series_ast.h"
#include "query/traceql/trace_view.h"
#include "query/vector/rows.h"

#include <cstring>
#include <memory>
#include <string_view>

namespace belfry::traceql {

/// Windows are closed at their end: a span belongs to the millisecond at which it has begun.
[[nodiscard]] int64_t time_ms_of(const model::Span& span);

/// Comparing the arrays would call memcmp.
[[nodiscard]] inline bool is_same_trace(const model::Span& a, const model::Span& b) {
    return std::memcmp(a.trace_id.data(), b.trace_id.data(), sizeof(model::TraceId)) == 0;
}

/// Takes the spans that a query chose. One thread.
class SpanSink {
  public:
    SpanSink() = default;
    virtual ~SpanSink() = default;
    SpanSink(const SpanSink&) = delete;
    SpanSink& operator=(const SpanSink&) = delete;

    /// Optional. Promises that all spans until the next call are of this batch, so that work can be shared between them.
    virtual void begin_batch(const model::SpanBatch& /*batch*/) {}
    /// A span that counts `weight` times; one outside the windows changes nothing.
    [[nodiscard]] virtual Status add(TraceView& trace, uint32_t span, double weight) = 0;
    /// A shortcut for adding spans with weight 1. False: there is none for this query, and nothing was added.
    [[nodiscard]] virtual Result<bool> add_counts(TraceView& /*trace*/, std::span<const uint32_t> /*spans*/) {
        return false;
    }
};

/// Collects samples for rows that belong to another thread, while those rows do not change.
class SpanBuffer : public SpanSink {
  public:
    [[nodiscard]] virtual uint64_t memory_bytes() const = 0;
    /// Adds them to the rows, on the rows' thread.
    [[nodiscard]] virtual Status commit() = 0;
};

/// Makes series of spans.
class SpanRows : public SpanSink {
  public:
    /// The series; afterwards nothing may be added.
    [[nodiscard]] virtual Result<query::RowsPtr> take() = 0;
};

/// The unfinished cells of one series. Each list has an entry for every step, or is empty if the function does not need it.
struct PartialRow {
    model::Labels labels;
    std::vector<double> values;
    std::vector<double> weights;  // of an average
    std::vector<std::string> sketches;
};

/// Rows that can be combined from those of disjoint sets of spans: of every function but compare().
class MergeableRows : public SpanRows {
  public:
    [[nodiscard]] virtual std::vector<PartialRow> partial_rows() = 0;
    [[nodiscard]] virtual Status merge(const PartialRow& partial) = 0;
    /// Any thread. This outlives the result.
    [[nodiscard]] virtual std::unique_ptr<SpanBuffer> make_buffer() = 0;
};

/// All arguments outlive what it returns; `exemplars` may be null. `by_end`: see SeriesRequest.
[[nodiscard]] std::unique_ptr<SpanRows> make_span_rows(const SpanSeries& series,
                                                       const query::Windows& windows,
                                                       query::Workspace& space,
                                                       Exemplars* exemplars,
                                                       bool by_end);
/// Those of compare().
[[nodiscard]] std::unique_ptr<SpanRows> make_compared_rows(const SpanSeries& series,
                                                           const query::Windows& windows,
                                                           query::Workspace& space);

}  // namespace belfry::traceql
