#pragma once

#include "query/traceql/exemplars.h"
#include "query/traceql/series_ast.h"
#include "query/traceql/trace_view.h"
#include "query/vector/rows.h"

#include <memory>
#include <string_view>

namespace belfry::traceql {

/// Windows are closed at their end: a span belongs to the millisecond at which it has begun.
[[nodiscard]] int64_t time_ms_of(const model::Span& span);

/// Makes series of the spans that a query chose. One thread.
class SpanRows {
  public:
    SpanRows() = default;
    virtual ~SpanRows() = default;
    SpanRows(const SpanRows&) = delete;
    SpanRows& operator=(const SpanRows&) = delete;

    /// A span that counts `weight` times; one outside the windows changes nothing.
    [[nodiscard]] virtual Status add(TraceView& trace, uint32_t span, double weight) = 0;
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
