#include "query/traceql/series.h"

#include "query/traceql/exec.h"
#include "query/traceql/names.h"
#include "query/traceql/needs.h"
#include "query/traceql/parser.h"
#include "query/traceql/partitions.h"
#include "query/traceql/print.h"
#include "query/traceql/pushdown.h"
#include "query/traceql/series_label.h"
#include "query/traceql/span_rows.h"
#include "query/traceql/span_weight.h"
#include "query/vector/aggregate.h"
#include "query/vector/binary.h"

namespace belfry::traceql {
namespace {

using query::RowsPtr;

/// Adding a span to its series costs about as much as this many operators.
constexpr size_t SPAN_WORK = 16;

/// A part of the query that makes series of spans.
struct Leaf {
    const Series* series = nullptr;
    std::unique_ptr<SpanRows> rows;
    [[nodiscard]] const Query& spans() const { return series->spans->spans; }
    [[nodiscard]] MergeableRows* mergeable() const { return dynamic_cast<MergeableRows*>(rows.get()); }
};

bool same(const query::SpanCondition& a, const query::SpanCondition& b) {
    return a.field == b.field && a.scope == b.scope && a.key == b.key && a.op == b.op && a.value.kind == b.value.kind &&
           a.value.boolean == b.value.boolean && a.value.integer == b.value.integer && a.value.real == b.value.real &&
           a.value.text == b.value.text;
}

int64_t ns_of(int64_t ms) {
    constexpr int64_t MS_NS = 1'000'000;
    return std::clamp(ms, INT64_MIN / MS_NS, INT64_MAX / MS_NS) * MS_NS;
}

/// Those of a trace stand together.
uint64_t count_traces(const model::SpanBatch& batch) {
    uint64_t out = 1;
    for (size_t i = 1; i < batch.spans.size(); ++i)
        out += is_same_trace(batch.spans[i], batch.spans[i - 1]) ? 0 : 1;
    return out;
}

class Run {
  public:
    Run(const SeriesQuery& query, const SeriesRequest& request, query::Workspace& space)
        : query_(query), request_(request), space_(space), exemplars_(request.exemplars_max, request.windows) {
        add_leaves(*query.root);
    }

    Result<SeriesAnswer> run(const query::TraceSource& source) {
        SeriesAnswer out;
        const query::Windows& windows = request_.windows;
        out.traces = TRY(gather(source));
        const Series& root = *query_.root;
        out.series = TRY(query::answer_of(space_, TRY(rows_of(root))));
        const bool ranked =
            windows.grid.count == 1 && (root.kind == Series::Kind::topk || root.kind == Series::Kind::bottomk);
        if (!ranked) query::sort_by_labels(out.series);
        out.exemplars = exemplars_.by_series(out.series, !calculated_);
        for (query::ResultSeries& series : out.series)
            if (series.labels.empty()) series.labels = named(root);
        return out;
    }

    Result<PartialSeries> run_partition(const query::TraceSource& source) {
        if (!std::ranges::all_of(leaves_, &Leaf::mergeable))
            return make_error(Code::invalid, "compare() has no partial results");
        PartialSeries out;
        out.traces = TRY(read_spans(source));
        for (const Leaf& leaf : leaves_)
            out.rows.push_back(leaf.mergeable()->partial_rows());
        out.exemplars = exemplars_.picked();
        return out;
    }

  private:
    /// Evaluates the query on a part of the spans, and buffers the samples of each leaf.
    class Reducer final : public model::SpanReducer {
      public:
        Reducer(const Run& run, uint64_t& all_traces) : run_(run), all_traces_(all_traces) {
            for (const Leaf& leaf : run.leaves_)
                sinks_.push_back(buffers_.emplace_back(leaf.mergeable()->make_buffer()).get());
        }

        Status add(const model::SpanBatch& spans) override {
            if (spans.spans.empty()) return {};
            traces_ += count_traces(spans);
            return run_.add(spans, sinks_);
        }
        [[nodiscard]] uint64_t memory_bytes() const override {
            uint64_t bytes = 0;
            for (const auto& buffer : buffers_)
                bytes += buffer->memory_bytes();
            return bytes;
        }
        Status commit() override {
            all_traces_ += traces_;
            for (const auto& buffer : buffers_)
                TRY(buffer->commit());
            return {};
        }

      private:
        const Run& run_;
        uint64_t& all_traces_;
        uint64_t traces_ = 0;
        std::vector<std::unique_ptr<SpanBuffer>> buffers_;
        std::vector<SpanSink*> sinks_;
    };

    /// Fills the leaves, and returns the number of traces that were read.
    Result<uint64_t> gather(const query::TraceSource& source) {
        const auto* partitions = query::pushdown_source<PartitionedSource>(source);
        if (partitions == nullptr || !std::ranges::all_of(leaves_, &Leaf::mergeable)) return read_spans(source);
        const std::string text = print(query_);
        if (!parse_series(text).ok()) return read_spans(source);  // the canonical text can exceed a limit
        uint64_t traces = 0;
        TRY(partitions->evaluate(space_.context(), text, request_, [&](const PartialSeries& partial) {
            traces += partial.traces;
            return merge(partial);
        }));
        return traces;
    }

    Status merge(const PartialSeries& partial) {
        if (partial.rows.size() != leaves_.size())
            return make_error(Code::corrupt, "a partial result does not match the query");
        for (size_t leaf = 0; leaf < leaves_.size(); ++leaf)
            for (const PartialRow& row : partial.rows[leaf])
                TRY(leaves_[leaf].mergeable()->merge(row));
        for (const auto& [labels, exemplar] : partial.exemplars)
            if (exemplars_.wants(exemplar.time_ms, exemplar.trace_id)) exemplars_.add(labels, exemplar);
        return {};
    }

    Result<uint64_t> read_spans(const query::TraceSource& source) {
        uint64_t traces = 0;
        const query::Windows& windows = request_.windows;
        const Needs needs = all_needs();
        query::TraceScan scan{ns_of(windows.start_ms(0)), ns_of(windows.grid.end_ms()) + 1, common_conditions(),
                              needs.of_spans, needs.whole_traces};
        if (std::ranges::all_of(leaves_, &Leaf::mergeable))
            scan.make_reducer = [&] { return std::make_unique<Reducer>(*this, traces); };
        std::vector<SpanSink*> sinks;
        sinks.reserve(leaves_.size());
        for (const Leaf& leaf : leaves_)
            sinks.push_back(leaf.rows.get());
        Status failed;
        TRY(source.scan(space_.context(), scan, [&](const model::SpanBatch& batch) {
            if (batch.spans.empty()) return true;
            traces += count_traces(batch);
            failed = add(batch, sinks);
            return failed.ok();
        }));
        TRY(std::move(failed));
        return traces;
    }

    void add_leaves(const Series& series) {
        if (series.spans) {
            Exemplars* const exemplars = request_.exemplars_max != 0 ? &exemplars_ : nullptr;
            leaves_.push_back(
                {&series, make_span_rows(*series.spans, request_.windows, space_, exemplars, request_.by_end)});
        }
        calculated_ = calculated_ || series.kind == Series::Kind::arithmetic;
        if (series.left) add_leaves(*series.left);
        if (series.right) add_leaves(*series.right);
    }

    /// What all parts of the query ask for. So that a ratio is one of the same spans, they are read once.
    std::vector<query::SpanCondition> common_conditions() const {
        std::vector<query::SpanCondition> out = conditions_of(leaves_[0].spans(), space_.budget());
        for (const Leaf& leaf : leaves_) {
            const auto own = conditions_of(leaf.spans(), space_.budget());
            std::erase_if(out, [&](const query::SpanCondition& one) {
                return std::none_of(own.begin(), own.end(),
                                    [&](const query::SpanCondition& other) { return same(one, other); });
            });
        }
        return out;
    }

    Needs all_needs() const {
        Needs out;
        out.of_spans.details = request_.by_end || query_.sampling.extrapolate;
        for (const Leaf& leaf : leaves_)
            add_needs(*leaf.series->spans, out);
        if (request_.exemplars_max != 0) {
            out.of_spans.ids = true;
            out.add_key("service.name");
        }
        if (query_.sampling.spans < 1) out.of_spans.ids = true;
        return out;
    }

    /// `sinks`: one for each leaf. Any thread.
    Status add(const model::SpanBatch& batch, std::span<SpanSink* const> sinks) const {
        const bool is_sampled =
            query_.sampling.traces != 1 || query_.sampling.spans != 1 || query_.sampling.extrapolate;
        const auto is_left_out = [&](const model::Span& span) { return !looked_at(query_.sampling, span.trace_id); };
        const bool one_trace = batch.spans.front().trace_id == batch.spans.back().trace_id;
        if (one_trace && is_left_out(batch.spans.front())) return {};
        TraceView trace(batch, &space_.budget());
        for (size_t leaf = 0; leaf < leaves_.size(); ++leaf) {
            const std::vector<SetOfSpans> sets = TRY(traceql::run(leaves_[leaf].spans(), trace, space_.budget()));
            SpanSink& sink = *sinks[leaf];
            sink.begin_batch(batch);
            for (const SetOfSpans& set : sets) {
                if (!is_sampled && TRY(sink.add_counts(trace, set.spans))) continue;
                for (const uint32_t span : set.spans) {
                    if (!trace.check().proceed(SPAN_WORK)) return trace.check().status();
                    if (is_sampled && !one_trace && is_left_out(batch.spans[span])) continue;
                    const double weight = is_sampled ? weight_of(query_.sampling, batch.spans[span]) : 1;
                    if (weight > 0) TRY(sink.add(trace, span, weight));
                }
            }
        }
        return trace.check().status();
    }

    Result<RowsPtr> rows_of(const Series& series) {
        switch (series.kind) {
            case Series::Kind::spans:
                return std::find_if(leaves_.begin(), leaves_.end(),
                                    [&](const Leaf& leaf) { return leaf.series == &series; })
                    ->rows->take();
            case Series::Kind::arithmetic: return calculated(series);
            case Series::Kind::condition: {
                const double limit =
                    series.number.type == Type::duration ? series.number.as_double() / 1e9 : series.number.as_double();
                return query::combine_with_scalar({.op = operator_of(series.op)}, TRY(rows_of(*series.left)),
                                                  everywhere(limit), query::ScalarSide::right);
            }
            case Series::Kind::topk:
            case Series::Kind::bottomk: {
                const bool top = series.kind == Series::Kind::topk;
                return query::aggregate(space_, {.op = top ? query::AggregateOp::topk : query::AggregateOp::bottomk},
                                        TRY(rows_of(*series.left)), everywhere(series.count));
            }
            case Series::Kind::number: break;
        }
        return make_error(Code::invalid, "a metrics query cannot be only a number");
    }

    /// What is not a finite number, as after a division by zero, is no sample.
    Result<RowsPtr> calculated(const Series& series) {
        const query::BinaryOperation what{.op = operator_of(series.op)};
        RowsPtr out;
        if (series.left->kind == Series::Kind::number)
            out = query::combine_with_scalar(what, TRY(rows_of(*series.right)),
                                             everywhere(series.left->number.as_double()), query::ScalarSide::left);
        else if (series.right->kind == Series::Kind::number)
            out = query::combine_with_scalar(what, TRY(rows_of(*series.left)),
                                             everywhere(series.right->number.as_double()), query::ScalarSide::right);
        else
            out = TRY(joined(what, TRY(rows_of(*series.left)), TRY(rows_of(*series.right))));
        return query::map_rows(std::move(out), false,
                               [](double value, size_t) { return std::isfinite(value) ? value : query::ABSENT; });
    }

    /// Partners have the same labels; a series of all spans is the partner of every other.
    Result<RowsPtr> joined(const query::BinaryOperation& what, RowsPtr left, RowsPtr right) {
        const auto of_all = [](const query::Rows& rows) { return rows.count() == 1 && rows.head(0).labels.empty(); };
        query::VectorMatching matching;
        matching.on = of_all(*left) != of_all(*right);
        if (matching.on)
            matching.cardinality = of_all(*right) ? query::Cardinality::many_to_one : query::Cardinality::one_to_many;
        return query::combine(space_, what, matching, std::move(left), std::move(right));
    }

    [[nodiscard]] std::vector<double> everywhere(double value) const {
        return std::vector<double>(request_.windows.grid.count, value);
    }

    static query::BinaryOp operator_of(Op op) {
        switch (op) {
            case Op::add: return query::BinaryOp::add;
            case Op::subtract: return query::BinaryOp::sub;
            case Op::multiply: return query::BinaryOp::mul;
            case Op::divide: return query::BinaryOp::div;
            case Op::not_equal: return query::BinaryOp::ne;
            case Op::less: return query::BinaryOp::lt;
            case Op::less_equal: return query::BinaryOp::le;
            case Op::greater: return query::BinaryOp::gt;
            case Op::greater_equal: return query::BinaryOp::ge;
            default: return query::BinaryOp::eq;
        }
    }

    /// `rate`, `(rate / count_over_time)`.
    static std::string name_of_series(const Series& series) {
        if (series.spans) return std::string(to_string(series.spans->function));
        if (series.kind != Series::Kind::arithmetic) return name_of_series(*series.left);
        if (series.left->kind == Series::Kind::number) return name_of_series(*series.right);
        if (series.right->kind == Series::Kind::number) return name_of_series(*series.left);
        return fmt::format("({} {} {})", name_of_series(*series.left), to_string(series.op),
                           name_of_series(*series.right));
    }

    static model::Labels named(const Series& root) {
        std::string name;
        append_label(name, Value::of(name_of_series(root)));
        return {{model::METRIC_NAME, name}};
    }

    const SeriesQuery& query_;
    const SeriesRequest& request_;
    query::Workspace& space_;
    Exemplars exemplars_;
    std::vector<Leaf> leaves_;
    bool calculated_ = false;
};

}  // namespace

Result<SeriesAnswer> run(const query::TraceSource& source,
                         const SeriesQuery& query,
                         const SeriesRequest& request,
                         query::Workspace& space) {
    return Run(query, request, space).run(source);
}

Result<PartialSeries> evaluate_partition(const query::TraceSource& source,
                                         const std::string& text,
                                         const SeriesRequest& request,
                                         query::Workspace& space) {
    const SeriesQuery query = TRY(parse_series(text));
    return Run(query, request, space).run_partition(source);
}

}  // namespace belfry::traceql
