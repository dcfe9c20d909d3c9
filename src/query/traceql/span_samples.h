#pragma once

#include "query/traceql/span_rows.h"
#include "query/vector/growing_rows.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace belfry::traceql {

/// Whether the function only adds up the weights of spans.
[[nodiscard]] constexpr bool counts_spans(SpanFunction function) {
    return function == SpanFunction::rate || function == SpanFunction::count_over_time ||
           function == SpanFunction::histogram_over_time;
}

/// What a span contributes to a series.
struct SpanSample {
    size_t row = 0;
    query::Steps steps;
    double value = 0;
    double weight = 0;
};

class SampleSink {
  public:
    virtual ~SampleSink() = default;

    /// `labels` are in canonical bytes.
    [[nodiscard]] virtual Result<size_t> row_of(const std::string& labels) = 0;
    [[nodiscard]] virtual Status add_sample(const SpanSample& sample) = 0;
};

/// Turns spans into samples, and picks exemplars. One thread.
class SpanSampler {
  public:
    struct Options {
        const SpanSeries& series;
        const query::Windows& windows;
        bool by_end = false;
    };
    /// Everything that the arguments refer to outlives this. `exemplars` may be null.
    SpanSampler(const Options& options, SampleSink& sink, Exemplars* exemplars);

    /// As in SpanSink.
    void begin_batch(const model::SpanBatch& batch);
    [[nodiscard]] Status add(TraceView& trace, uint32_t span, double weight);
    [[nodiscard]] Result<bool> add_counts(TraceView& trace, std::span<const uint32_t> spans);
    [[nodiscard]] bool has_dimensions() const { return !dimensions_.empty(); }

  private:
    static constexpr size_t NO_ROW = SIZE_MAX;

    /// Sets `steps_` and the interval in which they apply.
    void find_steps(int64_t time_ms);
    /// Sets `labels_`.
    void find_labels(TraceView& trace, uint32_t span, const Value& measured);
    [[nodiscard]] Result<size_t> find_row(TraceView& trace, uint32_t span, const Value& measured);
    [[nodiscard]] Status add_value(TraceView& trace, uint32_t span, const Value& measured, double weight);
    /// True at most once for consecutive spans of a trace.
    [[nodiscard]] bool is_exemplar(const model::Span& span);
    void add_exemplar(TraceView& trace, uint32_t span, const Value& measured);

    const Options options_;
    SampleSink& sink_;
    Exemplars* const exemplars_;
    std::map<std::string, const Field*> dimensions_;  // by label, as canonical labels are sorted; null: the bucket
    bool is_by_scope_ = false;                        // the scope of a span determines its series
    std::vector<size_t> scope_rows_;                  // of the current batch, in that case
    query::Steps steps_;                              // of the times in (steps_after_ms_, steps_until_ms_]
    int64_t steps_after_ms_ = 0;
    int64_t steps_until_ms_ = 0;
    model::Span candidate_;  // has the ID of the last trace that was considered as an exemplar
    std::string labels_;
    std::string text_;
    std::string latest_labels_;
    size_t latest_row_ = NO_ROW;
};

/// A buffer that commits to `target` and `exemplars`, which may be null. All arguments outlive it.
[[nodiscard]] std::unique_ptr<SpanBuffer> make_sample_buffer(const SpanSampler::Options& options,
                                                             SampleSink& target,
                                                             Exemplars* exemplars,
                                                             query::Budget& budget);

}  // namespace belfry::traceql
