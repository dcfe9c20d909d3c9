#include "query/pxl/plan_edit.h"

#include <unordered_set>

namespace belfry::pxl {
namespace {

void append_after_inputs(const NodePtr& node, std::unordered_set<const Node*>& seen, std::vector<NodePtr>& order) {
    if (!seen.insert(node.get()).second) return;
    for (const NodePtr& input : node->inputs)
        append_after_inputs(input, seen, order);
    order.push_back(node);
}

}  // namespace

ExpressionPtr column_expression(const table::Relation& relation, size_t column) {
    const table::Field& field = relation[column];
    return std::make_shared<Expression>(
        Expression{.kind = Expression::Kind::column, .type = field.type, .semantic = field.semantic, .column = column});
}

ExpressionPtr replace_columns(const ExpressionPtr& expression,
                              const std::function<ExpressionPtr(const Expression& column)>& replacement) {
    if (expression->kind == Expression::Kind::constant) return expression;
    if (expression->kind == Expression::Kind::column) return replacement(*expression);
    auto copy = std::make_shared<Expression>(*expression);
    for (ExpressionPtr& argument : copy->arguments)
        argument = replace_columns(argument, replacement);
    return copy;
}

void visit_columns(const Expression& expression, const std::function<void(size_t column)>& visit) {
    if (expression.kind == Expression::Kind::column) visit(expression.column);
    for (const ExpressionPtr& argument : expression.arguments)
        visit_columns(*argument, visit);
}

Node projection(const NodePtr& input, std::span<const size_t> columns) {
    table::Relation relation;
    MapOp map;
    for (const size_t column : columns) {
        relation.push_back(input->relation[column]);
        map.columns.push_back(column_expression(input->relation, column));
    }
    return {std::move(relation), {input}, std::move(map)};
}

std::vector<NodePtr> topological_order(const Plan& plan) {
    std::unordered_set<const Node*> seen;
    std::vector<NodePtr> order;
    for (const PlanOutput& output : plan.outputs)
        append_after_inputs(output.node, seen, order);
    return order;
}

}  // namespace belfry::pxl
