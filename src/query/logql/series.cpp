#include "query/logql/series.h"

#include "query/logql/names.h"
#include "query/logql/range.h"
#include "query/vector/aggregate.h"
#include "query/vector/binary.h"
#include "query/vector/label_replace.h"

#include <numeric>

namespace belfry::logql {
namespace {

using query::BinaryOp;
using query::RowsPtr;

/// A number, or rows.
struct Operand {
    double number = 0;
    RowsPtr rows;
};

bool divides(BinaryOp op) {
    return op == BinaryOp::div || op == BinaryOp::mod;
}
/// Nothing can be divided by zero here, not even to infinity.
double divisor(double value) {
    return value == 0 ? std::numeric_limits<double>::quiet_NaN() : value;
}

query::AggregateOp aggregate_op(VectorFunction function) {
    switch (function) {
        case VectorFunction::avg: return query::AggregateOp::avg;
        case VectorFunction::min: return query::AggregateOp::min;
        case VectorFunction::max: return query::AggregateOp::max;
        case VectorFunction::count: return query::AggregateOp::count;
        case VectorFunction::stddev: return query::AggregateOp::stddev;
        case VectorFunction::stdvar: return query::AggregateOp::stdvar;
        case VectorFunction::bottomk: return query::AggregateOp::bottomk;
        case VectorFunction::topk:
        case VectorFunction::approx_topk: return query::AggregateOp::topk;
        default: return query::AggregateOp::sum;
    }
}

bool sorts(const Series& series) {
    return series.kind == Series::Kind::aggregation &&
           (series.function == VectorFunction::sort || series.function == VectorFunction::sort_desc);
}

/// Do the series of an instant query come in an order that says something? Numbers beside them do not change it.
bool has_order(const Series& series) {
    if (series.kind != Series::Kind::binary)
        return sorts(series) || (series.kind == Series::Kind::aggregation && series.count != 0);
    const Series* rows = series.left->kind == Series::Kind::number ? series.right.get() : series.left.get();
    const bool beside_number = series.left->kind == Series::Kind::number || series.right->kind == Series::Kind::number;
    return beside_number && has_order(*rows);
}

/// By the only value of each; NaN comes last.
void sort_by_value(query::Table& table, bool descending) {
    std::vector<size_t> order(table.count());
    std::iota(order.begin(), order.end(), 0);
    std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) {
        const double left = *table.values(a);
        const double right = *table.values(b);
        if (std::isnan(left) || std::isnan(right)) return !std::isnan(left) && std::isnan(right);
        return descending ? left > right : left < right;
    });
    table.reorder(order);
}

class Run {
  public:
    Run(const query::LogSource& source, const SeriesRequest& request, query::Workspace& space)
        : source_(source), request_(request), space_(space) {}

    Result<SeriesAnswer> run(const Series& query) {
        Operand value = TRY(evaluate(query));
        SeriesAnswer out;
        if (!value.rows) {
            out.number = value.number;
            return out;
        }
        out.series = TRY(query::answer_of(space_, std::move(value.rows)));
        if (!request_.instant || !has_order(query)) query::sort_by_labels(out.series);
        return out;
    }

  private:
    Result<Operand> evaluate(const Series& series) {
        switch (series.kind) {
            case Series::Kind::number: return Operand{series.number, nullptr};
            case Series::Kind::vector: {
                auto out = std::make_unique<query::Table>(request_.grid);
                out->add({});
                std::fill_n(out->values(0), request_.grid.count, series.number);
                return of_rows(std::move(out));
            }
            case Series::Kind::range:
                return of_rows(TRY(range_rows(source_, *series.range, request_.grid, nullptr, space_)));
            case Series::Kind::aggregation: return of_rows(TRY(aggregate(series)));
            case Series::Kind::binary: return binary(series);
            case Series::Kind::label_replace: break;
        }
        const query::LabelReplacement replacement{.to = series.replacement[0],
                                                  .replacement = series.replacement[1],
                                                  .from = series.replacement[2],
                                                  .regex = series.replacement[3]};
        return of_rows(TRY(query::replace_label(space_, replacement, TRY(rows_of(*series.left)))));
    }

    static Operand of_rows(RowsPtr rows) {
        Operand out;
        out.rows = std::move(rows);
        return out;
    }

    Result<RowsPtr> rows_of(const Series& series) {
        Operand out = TRY(evaluate(series));
        if (!out.rows) return make_error(Code::invalid, "expected series, got a number");
        return std::move(out.rows);
    }

    Result<RowsPtr> aggregate(const Series& series) {
        if (series.function == VectorFunction::approx_topk && !request_.instant)
            return make_error(Code::invalid, "approx_topk is only supported on instant queries");
        const query::GroupBy by = series.by.value_or(query::GroupBy{});
        const bool groups_range = series.left->kind == Series::Kind::range && !sorts(series) && series.count == 0;
        const OuterAggregation outer{series.function, by};
        RowsPtr rows = groups_range ? TRY(range_rows(source_, *series.left->range, request_.grid, &outer, space_))
                                    : TRY(rows_of(*series.left));
        if (sorts(series)) {
            if (!request_.instant) return rows;
            auto table = TRY(query::materialise(space_, std::move(rows)));
            sort_by_value(*table, series.function == VectorFunction::sort_desc);
            return RowsPtr(std::move(table));
        }
        query::Aggregation what{.op = aggregate_op(series.function), .by = by};
        if (series.count == 0) return query::aggregate(space_, what, std::move(rows));
        return query::aggregate(space_, what, std::move(rows), everywhere(series.count));
    }

    Result<Operand> binary(const Series& series) {
        const BinaryOp op = series.operation.op;
        Operand left = TRY(evaluate(*series.left));
        Operand right = TRY(evaluate(*series.right));
        if (divides(op)) {
            right.number = divisor(right.number);
            if (right.rows)
                right.rows = query::map_rows(std::move(right.rows), false, [](double v, size_t) { return divisor(v); });
        }
        if (!left.rows && !right.rows)
            return Operand{query::binary_float(op, left.number, right.number, query::is_comparison(op)), nullptr};
        if (!left.rows)
            return of_rows(query::combine_with_scalar(series.operation, std::move(right.rows), everywhere(left.number),
                                                      query::ScalarSide::left));
        if (!right.rows)
            return of_rows(query::combine_with_scalar(series.operation, std::move(left.rows), everywhere(right.number),
                                                      query::ScalarSide::right));
        return of_rows(TRY(
            query::combine(space_, series.operation, series.matching, std::move(left.rows), std::move(right.rows))));
    }

    [[nodiscard]] std::vector<double> everywhere(double value) const {
        return std::vector<double>(request_.grid.count, value);
    }

    const query::LogSource& source_;
    const SeriesRequest& request_;
    query::Workspace& space_;
};

}  // namespace

Result<SeriesAnswer> run(const query::LogSource& source,
                         const Series& query,
                         const SeriesRequest& request,
                         query::Workspace& space) {
    return Run(source, request, space).run(query);
}

}  // namespace belfry::logql
