#pragma once

#include "query/analysis/self_times.h"
#include "query/analysis/shares.h"
#include "query/budget.h"
#include "query/traceql/search.h"

#include <cstdint>
#include <memory>

namespace belfry::analysis {

/// Compares a selection of traces or spans with the others: which fields explain the difference, and in which operations the
/// time is spent. One thread.
class TraceDifference {
  public:
    /// The traces or spans that match a query and start in [from_ns, to_ns).
    struct Selection {
        traceql::Query query;
        int64_t from_ns = 0;
        int64_t to_ns = 0;

        [[nodiscard]] bool holds(int64_t start_ns) const { return start_ns >= from_ns && start_ns < to_ns; }
    };
    /// Which of the two sets a search contributes to.
    enum class Of : uint8_t { both, others, selected };

    /// `of_spans`: spans are compared, not traces.
    TraceDifference(Selection selection, bool of_spans);
    ~TraceDifference();

    /// Charges the memory that the counts take to `budget`.
    [[nodiscard]] Status add(const traceql::Match& match, Of of, query::Budget& budget);

    [[nodiscard]] bool compares_spans() const { return of_spans_; }
    [[nodiscard]] const Shares& shares() const { return shares_; }
    /// Empty when spans are compared.
    [[nodiscard]] const SelfTimes& self_times() const { return times_; }

  private:
    class Fields;
    void add_trace(traceql::TraceView& trace, bool selected);
    void add_spans(const traceql::Match& match, const traceql::SpanSet& selected, Of of);

    const Selection selection_;
    const bool of_spans_;
    const std::unique_ptr<Fields> fields_;
    Shares shares_;
    SelfTimes times_;
    uint64_t charged_bytes_ = 0;
};

}  // namespace belfry::analysis
