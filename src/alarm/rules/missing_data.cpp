#include "alarm/rules/missing_data.h"

#include "query/logql/names.h"
#include "query/traceql/names.h"
#include "query/traceql/series_ast.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

/// What missing data can do to an expression's result, besides removing series.
struct Bias {
    bool falls = false;
    bool rises = false;
    bool adds_series = false;
    bool reads_data = false;

    Bias operator|(Bias other) const {
        return {falls || other.falls, rises || other.rises, adds_series || other.adds_series,
                reads_data || other.reads_data};
    }
    [[nodiscard]] Bias inverted() const { return {rises, falls, adds_series, reads_data}; }
};
constexpr Bias DOWNWARD_BIAS{.falls = true};
constexpr Bias UPWARD_BIAS{.rises = true};
constexpr Bias UNKNOWN_BIAS{true, true, true, true};

Bias bias_of_operation(query::BinaryOp op, Bias left, Bias right) {
    using enum query::BinaryOp;
    if (left.reads_data && right.reads_data && op != and_) return UNKNOWN_BIAS;  // one of them can be outdated
    const Bias both = left | right;
    const Bias difference = left | right.inverted();
    switch (op) {
        case add:
        case mul:
        case and_: return both;
        case sub:
        case div: return difference;
        case gt:
        case ge: return difference.rises ? UNKNOWN_BIAS : both;
        case lt:
        case le: return difference.falls ? UNKNOWN_BIAS : both;
        case eq:
        case ne: return both.falls || both.rises ? UNKNOWN_BIAS : both;
        default: return UNKNOWN_BIAS;
    }
}

/// Of a function or an aggregation. The three languages share these names.
Bias bias_of_function(std::string_view name) {
    if (constexpr std::string_view SUFFIX = "_over_time"; name.ends_with(SUFFIX)) name.remove_suffix(SUFFIX.size());
    const auto is_in = [name](std::initializer_list<std::string_view> names) {
        return std::ranges::count(names, name) > 0;
    };
    if (is_in({"sum", "count", "max", "topk", "rate", "increase", "changes", "resets", "bytes", "bytes_rate"}))
        return DOWNWARD_BIAS;
    if (is_in({"min", "bottomk"})) return UPWARD_BIAS;
    const bool is_neutral = is_in(
        {"last", "group", "histogram_count", "histogram_sum", "label_replace", "label_join", "round", "ceil", "floor"});
    return is_neutral ? Bias() : UNKNOWN_BIAS;
}

Bias bias_of(const promql::Expr& expr) {
    if (const auto* binary = promql::try_as<promql::Binary>(expr))
        return binary->return_bool ? UNKNOWN_BIAS
                                   : bias_of_operation(binary->op, bias_of(*binary->lhs), bias_of(*binary->rhs));
    if (const auto* number = promql::try_as<promql::NumberLiteral>(expr))
        return number->value < 0 ? UNKNOWN_BIAS : Bias();
    if (expr.kind == promql::ExprKind::unary || expr.kind == promql::ExprKind::subquery) return UNKNOWN_BIAS;
    Bias out{.reads_data = expr.kind == promql::ExprKind::vector_selector};
    if (const auto* call = promql::try_as<promql::Call>(expr)) out = bias_of_function(call->function->name);
    if (const auto* aggregate = promql::try_as<promql::Aggregate>(expr))
        out = bias_of_function(query::to_string(aggregate->op));
    for (const promql::Expr* child : promql::children(expr))
        out = out | bias_of(*child);
    return out;
}

Bias bias_of(const logql::Series& series) {
    using enum logql::Series::Kind;
    switch (series.kind) {
        case range: return bias_of_function(to_string(series.range->function)) | Bias{.reads_data = true};
        case aggregation: return bias_of_function(to_string(series.function)) | bias_of(*series.left);
        case binary:
            return series.operation.return_bool
                       ? UNKNOWN_BIAS
                       : bias_of_operation(series.operation.op, bias_of(*series.left), bias_of(*series.right));
        case number: return series.number < 0 ? UNKNOWN_BIAS : Bias();
        case label_replace: return bias_of(*series.left);
        default: return UNKNOWN_BIAS;
    }
}

Bias bias_of(const traceql::Series& series) {
    return series.spans ? bias_of_function(to_string(series.spans->function)) : UNKNOWN_BIAS;
}

}  // namespace

bool fires_on_missing_data(const Condition& condition) {
    const Bias value = condition.spans   ? bias_of(*condition.spans->root)
                       : condition.lines ? bias_of(*condition.lines->series())
                                         : bias_of(condition.asked());
    return (condition.split ? bias_of_operation(condition.op, value, {}) : value).adds_series;
}

bool fires_on_missing_data(const Rule& rule) {
    return (rule.expr ? bias_of(*rule.expr) : bias_of(*rule.lines->series())).adds_series;
}

}  // namespace belfry::alarm
