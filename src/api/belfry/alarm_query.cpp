#include "api/belfry/alarm_query.h"

#include "query/logql/parser.h"
#include "query/logql/print.h"
#include "query/promql/literal.h"
#include "query/promql/print.h"

namespace belfry::api {
namespace {

bool lists_label(const std::vector<std::string>& names, const model::Matcher& label) {
    return std::find(names.begin(), names.end(), label.name()) != names.end();
}

/// Restricts the operands of an operator between two vectors. `left` and `right` return whether that side now has only
/// series with the label.
template <typename Left, typename Right>
bool push_into_operands(query::BinaryOp op,
                        const query::VectorMatching& matching,
                        const model::Matcher& label,
                        const Left& left,
                        const Right& right) {
    if (matching.fill_left || matching.fill_right) return false;
    if (lists_label(matching.labels, label) == matching.on) {
        const bool in_left = left();
        const bool in_right = right();
        if (op == query::BinaryOp::or_) return in_left && in_right;
        return in_left || (in_right && op != query::BinaryOp::unless);
    }
    if (op == query::BinaryOp::or_ || lists_label(matching.include, label)) return false;
    if (query::is_set_operator(op) || matching.cardinality == query::Cardinality::many_to_one) return left();
    return matching.cardinality == query::Cardinality::one_to_many && right();
}

bool push_matcher(promql::Expr& expr, const model::Matcher& label);

bool push_into_call(promql::Call& call, const model::Matcher& label) {
    const std::string_view name = call.function->name;
    if (name.starts_with("absent") || name == "info" || name == "histogram_quantiles") return false;
    if (name == "label_replace" || name == "label_join") {
        const auto* target = promql::try_as<promql::StringLiteral>(promql::unwrap(*call.args[1]));
        if (target == nullptr || target->value == label.name()) return false;
    }
    for (const promql::ExprPtr& argument : call.args)
        if (argument->type == promql::ValueType::vector || argument->type == promql::ValueType::matrix)
            return push_matcher(*argument, label);
    return false;
}

/// True when `expr` now returns only series with the label. Those series keep their values in either case.
bool push_matcher(promql::Expr& expr, const model::Matcher& label) {
    if (expr.type == promql::ValueType::scalar) return false;
    if (auto* selector = promql::try_as<promql::VectorSelector>(expr)) {
        std::erase_if(selector->matchers, [&](const model::Matcher& other) {
            return other.name() == label.name() && other.matches(label.value());
        });
        selector->matchers.insert(selector->matchers.begin(), label);
        return true;
    }
    if (auto* call = promql::try_as<promql::Call>(expr)) return push_into_call(*call, label);
    if (auto* aggregate = promql::try_as<promql::Aggregate>(expr))
        return aggregate->op != promql::AggregateOp::count_values &&
               lists_label(aggregate->grouping, label) != aggregate->without && push_matcher(*aggregate->expr, label);
    if (auto* binary = promql::try_as<promql::Binary>(expr)) {
        const auto left = [&] { return push_matcher(*binary->lhs, label); };
        const auto right = [&] { return push_matcher(*binary->rhs, label); };
        if (!binary->matching) return left() || right();  // one side is a scalar
        return push_into_operands(binary->op, *binary->matching, label, left, right);
    }
    const std::vector<promql::Expr*> below = promql::children(expr);
    return below.size() == 1 && push_matcher(*below.front(), label);
}

bool push_filter(logql::Series& series, const model::Matcher& label) {
    using Kind = logql::Series::Kind;
    const auto keeps_label = [&](const query::GroupBy& by) { return lists_label(by.labels, label) != by.without; };
    switch (series.kind) {
        case Kind::range: {
            logql::RangeAggregation& range = *series.range;
            if (range.function == logql::RangeFunction::absent_over_time || (range.by && !keeps_label(*range.by)))
                return false;
            auto filter = std::make_unique<logql::LabelFilter>();
            filter->label = label.name();
            filter->matcher = label;
            range.lines.stages.emplace_back(std::move(filter));
            return true;
        }
        case Kind::aggregation: return series.by && keeps_label(*series.by) && push_filter(*series.left, label);
        case Kind::binary: {
            const auto left = [&] { return push_filter(*series.left, label); };
            const auto right = [&] { return push_filter(*series.right, label); };
            if (series.left->kind == Kind::number || series.right->kind == Kind::number) return left() || right();
            return push_into_operands(series.operation.op, series.matching, label, left, right);
        }
        default: return false;
    }
}

/// Pushes each label, and returns those that could not be pushed.
template <typename Push>
model::Dimensions push_labels(const model::Dimensions& labels, const Push& push) {
    model::Dimensions rest;
    for (const auto& label : labels) {
        const auto matcher = model::Matcher::make(model::Matcher::Op::equal, label.first, label.second);
        if (!matcher.ok() || !push(*matcher)) rest.push_back(label);
    }
    return rest;
}

/// The series of `value` that has these labels, whatever the value is made of. In PromQL and in LogQL.
std::string selected_from_result(const std::string& value, const model::Dimensions& labels) {
    if (labels.empty()) return value;
    std::string names;
    std::string wanted = "vector(1)";
    for (const auto& [name, text] : labels) {
        names += (names.empty() ? "" : ", ") + promql::print_label_name(name);
        // the replacement of a label_replace reads $ as a group
        std::string literal;
        for (const char c : text)
            literal += c == '$' ? "$$" : std::string(1, c);
        wanted =
            fmt::format("label_replace({}, {}, {}, \"\", \"\")", wanted, promql::quote(name), promql::quote(literal));
    }
    return fmt::format("({}) and on ({}) {}", value, names, wanted);
}

}  // namespace

std::string promql_for_labels(const promql::Expr& value, const model::Dimensions& labels) {
    const promql::ExprPtr copy = promql::clone(value);
    const model::Dimensions rest =
        push_labels(labels, [&](const model::Matcher& label) { return push_matcher(*copy, label); });
    return selected_from_result(promql::print(*copy), rest);
}

std::string logql_for_labels(const std::string& value, const model::Dimensions& labels) {
    auto parsed = logql::parse(value);
    auto* const root = parsed.ok() ? std::get_if<logql::SeriesPtr>(&parsed->root) : nullptr;
    if (root == nullptr) return selected_from_result(value, labels);
    const model::Dimensions rest =
        push_labels(labels, [&](const model::Matcher& label) { return push_filter(**root, label); });
    return selected_from_result(logql::print(*parsed), rest);
}

}  // namespace belfry::api
