#include "alarm/rules/split.h"

#include "query/logql/names.h"
#include "query/logql/parser.h"
#include "query/logql/pipeline.h"
#include "query/logql/print.h"
#include "query/promql/functions.h"
#include "query/promql/parser.h"
#include "query/promql/print.h"
#include "query/traceql/lexer.h"
#include "query/traceql/parser.h"
#include "query/traceql/print.h"
#include "query/vector/binary.h"

namespace belfry::alarm {
namespace {

using promql::BinaryOp;

/// The number that a scalar made of literals is: `5`, `-1`, `20 * 1024 ^ 2`.
std::optional<double> constant(const promql::Expr& expr) {
    const promql::Expr& e = promql::unwrap(expr);
    if (const auto* number = promql::try_as<promql::NumberLiteral>(e)) return number->value;
    if (const auto* unary = promql::try_as<promql::Unary>(e)) {
        const std::optional<double> v = constant(*unary->expr);
        if (!v) return std::nullopt;
        return unary->negative ? -*v : *v;
    }
    const auto* binary = promql::try_as<promql::Binary>(e);
    if (!binary) return std::nullopt;
    const std::optional<double> a = constant(*binary->lhs);
    const std::optional<double> b = constant(*binary->rhs);
    if (!a || !b) return std::nullopt;
    switch (binary->op) {
        case BinaryOp::add: return *a + *b;
        case BinaryOp::sub: return *a - *b;
        case BinaryOp::mul: return *a * *b;
        case BinaryOp::div: return *a / *b;
        case BinaryOp::mod: return std::fmod(*a, *b);
        case BinaryOp::pow: return std::pow(*a, *b);
        default: return std::nullopt;
    }
}

BinaryOp mirrored(BinaryOp op) {
    switch (op) {
        case BinaryOp::gt: return BinaryOp::lt;
        case BinaryOp::ge: return BinaryOp::le;
        case BinaryOp::lt: return BinaryOp::gt;
        case BinaryOp::le: return BinaryOp::ge;
        default: return op;
    }
}

bool is_traceql(std::string_view text) {
    using traceql::TokenKind;
    traceql::Lexer lexer(text);
    for (auto kind = lexer.next().kind; kind != TokenKind::end && kind != TokenKind::error; kind = lexer.next().kind)
        if (kind == TokenKind::pipe) return true;
    return false;
}

BinaryOp operator_of(traceql::Op op) {
    switch (op) {
        case traceql::Op::greater: return BinaryOp::gt;
        case traceql::Op::greater_equal: return BinaryOp::ge;
        case traceql::Op::less: return BinaryOp::lt;
        case traceql::Op::less_equal: return BinaryOp::le;
        case traceql::Op::not_equal: return BinaryOp::ne;
        default: return BinaryOp::eq;
    }
}

Result<Condition> read_spans_condition(std::string_view text) {
    traceql::SeriesQuery query = TRY(traceql::parse_series(text));
    if (query.root->spans && query.root->spans->function == traceql::SpanFunction::compare)
        return make_error(Code::invalid, "compare() cannot be used in an alarm");
    Condition out;
    out.text = text;
    if (query.root->kind == traceql::Series::Kind::condition) {
        const traceql::Value& number = query.root->number;
        out.split = true;
        out.op = operator_of(query.root->op);
        out.threshold = number.type == traceql::Type::duration ? number.as_double() / 1e9 : number.as_double();
        query.root = std::move(query.root->left);
        out.value_text = print(query);
    }
    out.spans = std::make_shared<const traceql::SeriesQuery>(std::move(query));
    return out;
}

std::optional<double> constant(const logql::Series& series) {
    if (series.kind == logql::Series::Kind::number) return series.number;
    if (series.kind != logql::Series::Kind::binary || query::is_comparison(series.operation.op)) return std::nullopt;
    const std::optional<double> a = constant(*series.left);
    const std::optional<double> b = constant(*series.right);
    if (!a || !b) return std::nullopt;
    return query::binary_float(series.operation.op, *a, *b, false);
}

/// Appends `| __error__=""` to each pipeline that can fail on a line, because one such line would fail the whole evaluation.
Status skip_failed_lines(logql::Series& series) {
    if (series.left) TRY(skip_failed_lines(*series.left));
    if (series.right) TRY(skip_failed_lines(*series.right));
    if (!series.range) return {};
    logql::RangeAggregation& range = *series.range;
    std::vector<logql::Stage>& stages = range.unwrap ? range.unwrap->filters : range.lines.stages;
    const auto can_fail = [](const logql::Stage& stage) {
        if (const auto* filter = std::get_if<logql::LabelFilterPtr>(&stage))
            return (*filter)->kind != logql::LabelFilter::Kind::text;
        return !std::holds_alternative<logql::LineFilter>(stage);
    };
    if (!range.unwrap && std::none_of(stages.begin(), stages.end(), can_fail)) return {};
    if (!stages.empty() && logql::is_about_errors(stages.back())) return {};
    logql::Query filter = TRY(logql::parse(fmt::format(R"({{}} | {}="")", logql::ERROR_LABEL)));
    stages.push_back(std::move(std::get<logql::LineQuery>(filter.root).stages.at(0)));
    return {};
}

Result<Condition> read_lines_condition(std::string_view text) {
    logql::Query query = TRY(logql::parse(text));
    auto* root = std::get_if<logql::SeriesPtr>(&query.root);
    if (root == nullptr)
        return make_error(
            Code::invalid,
            "an alarm requires a metric query, not a log query; for example count_over_time({{...}} [5m]) > 10");
    Condition out;
    out.text = text;
    TRY(skip_failed_lines(**root));
    const logql::Series& top = **root;
    if (top.kind == logql::Series::Kind::binary && query::is_comparison(top.operation.op) &&
        !top.operation.return_bool) {
        const std::optional<double> left = constant(*top.left);
        const std::optional<double> right = constant(*top.right);
        if (left.has_value() != right.has_value()) {
            out.split = true;
            out.op = right ? top.operation.op : mirrored(top.operation.op);
            out.threshold = right ? *right : *left;
            logql::SeriesPtr value = std::move(right ? (*root)->left : (*root)->right);
            *root = std::move(value);
            out.value_text = logql::print(query);
        }
    }
    out.lines = std::make_shared<const logql::Query>(std::move(query));
    return out;
}

/// Whether the outermost operation drops series that still have data, as `topk(3, x)` and `x > 1` do.
bool selects_series(const promql::Expr& expr) {
    const promql::Expr& e = promql::unwrap(expr);
    if (const auto* aggregate = promql::try_as<promql::Aggregate>(e))
        return aggregate->op == promql::AggregateOp::topk || aggregate->op == promql::AggregateOp::bottomk;
    const auto* binary = promql::try_as<promql::Binary>(e);
    return binary && ((promql::is_comparison(binary->op) && !binary->return_bool) || binary->op == BinaryOp::unless ||
                      binary->op == BinaryOp::and_);
}

/// Whether the expression is empty while all is well, as `count(up == 0)`, `absent(up)` and `{"log.error"}` are.
bool filters_series(const promql::Expr& expr) {
    const promql::Expr& e = promql::unwrap(expr);
    if (selects_series(e)) return true;
    if (const auto* matrix = promql::try_as<promql::MatrixSelector>(e)) return filters_series(*matrix->selector);
    if (const auto* selector = promql::try_as<promql::VectorSelector>(e))
        return std::ranges::any_of(selector->matchers, [](const model::Matcher& one) {
            return one.name() == "__name__" && (one.value() == "log.error" || one.value() == "log.warn");
        });
    if (const auto* aggregate = promql::try_as<promql::Aggregate>(e)) return filters_series(*aggregate->expr);
    if (const auto* subquery = promql::try_as<promql::Subquery>(e)) return filters_series(*subquery->expr);
    if (const auto* call = promql::try_as<promql::Call>(e))
        return std::string_view(call->function->name).starts_with("absent") ||
               std::any_of(call->args.begin(), call->args.end(), [](const auto& arg) { return filters_series(*arg); });
    const auto* binary = promql::try_as<promql::Binary>(e);
    return binary && (filters_series(*binary->lhs) || filters_series(*binary->rhs));
}

/// Whether a missing series means a value of 0: a count or rate of lines or bytes, but no ratio or unwrapped value.
bool counts_lines(const logql::Series& series) {
    if (series.range) return !series.range->unwrap;
    return series.kind != logql::Series::Kind::binary && series.left && counts_lines(*series.left);
}

}  // namespace

bool Condition::breaches(double v, double limit) const {
    switch (op) {
        case BinaryOp::gt: return v > limit;
        case BinaryOp::ge: return v >= limit;
        case BinaryOp::lt: return v < limit;
        case BinaryOp::le: return v <= limit;
        case BinaryOp::eq: return v == limit;
        case BinaryOp::ne: return v != limit;
        default: return false;
    }
}

double Condition::worse(double a, double b) const {
    switch (op) {
        case BinaryOp::gt:
        case BinaryOp::ge: return std::max(a, b);
        case BinaryOp::lt:
        case BinaryOp::le: return std::min(a, b);
        default: return breaches(b) && !breaches(a) ? b : a;
    }
}

bool counts_events(const Condition& condition) {
    if (condition.lines) return counts_lines(*std::get<logql::SeriesPtr>(condition.lines->root));
    if (!condition.spans || !condition.spans->root->spans) return false;
    const traceql::SpanFunction function = condition.spans->root->spans->function;
    return function == traceql::SpanFunction::rate || function == traceql::SpanFunction::count_over_time;
}

bool is_filtered(const Condition& condition) {
    return condition.whole && filters_series(*condition.whole);
}

catalog::NoData default_no_data(std::string_view text, catalog::AlarmLanguage language) {
    using catalog::NoData;
    const bool is_logql = language == catalog::AlarmLanguage::logql;
    if (!is_logql && language != catalog::AlarmLanguage::promql) return NoData::undetermined;
    const Result<Condition> condition = read_condition(text, language);
    if (!condition.ok()) return NoData::undetermined;
    const bool zero_fires = condition->split && condition->breaches(0);
    if (is_logql) return zero_fires && counts_events(*condition) ? NoData::alarm : NoData::ok;
    if (!condition->spans && condition->split && selects_series(*condition->value)) return NoData::ok;
    const bool is_sparse = condition->spans || (condition->split && filters_series(*condition->value));
    return is_sparse && !zero_fires ? NoData::ok : NoData::undetermined;
}

Result<Condition> read_condition(std::string_view text, catalog::AlarmLanguage language) {
    if (language == catalog::AlarmLanguage::logql) return read_lines_condition(text);
    if (is_traceql(text)) return read_spans_condition(text);
    Condition out;
    out.text = text;
    out.whole = TRY(promql::parse(text));
    if (out.whole->type != promql::ValueType::vector && out.whole->type != promql::ValueType::scalar)
        return make_error(Code::invalid, "the expression must return an instant vector or a scalar");
    const auto* binary = promql::try_as<promql::Binary>(promql::unwrap(*out.whole));
    if (!binary || !promql::is_comparison(binary->op) || binary->return_bool) return out;
    const bool left = binary->lhs->type == promql::ValueType::vector;
    const bool right = binary->rhs->type == promql::ValueType::vector;
    if (left == right) return out;
    const std::optional<double> threshold = constant(left ? *binary->rhs : *binary->lhs);
    if (!threshold) return out;
    out.split = true;
    out.value_text = promql::print(left ? *binary->lhs : *binary->rhs);
    out.value = TRY(promql::parse(out.value_text));  // so that positions in warnings are those of its own text
    out.op = left ? binary->op : mirrored(binary->op);
    out.threshold = *threshold;
    return out;
}

}  // namespace belfry::alarm
