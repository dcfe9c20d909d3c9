#pragma once

#include "query/pxl/executor_fixture.h"

#include <numeric>

namespace belfry::executor_test {

inline pxl::NodePtr node_of(pxl::Node node) {
    return std::make_shared<const pxl::Node>(std::move(node));
}

inline pxl::NodePtr scan_of(const std::shared_ptr<BatchTable>& source) {
    pxl::ScanOp op{.source = source};
    op.request.columns.resize(source->relation().size());
    std::iota(op.request.columns.begin(), op.request.columns.end(), 0);
    return node_of({source->relation(), {}, op});
}

inline pxl::ExpressionPtr input_column(const pxl::NodePtr& input, size_t column) {
    return std::make_shared<const pxl::Expression>(
        pxl::Expression{.kind = pxl::Expression::Kind::column, .type = input->relation[column].type, .column = column});
}

inline pxl::ExpressionPtr constant_of(table::Type type, table::Cell value) {
    return std::make_shared<const pxl::Expression>(pxl::Expression{.type = type, .value = column_of(type, {value})});
}

inline pxl::ExpressionPtr call_of(const pxl::Function* function, std::vector<pxl::ExpressionPtr> arguments) {
    REQUIRE(function != nullptr);
    return std::make_shared<const pxl::Expression>(pxl::Expression{.kind = pxl::Expression::Kind::call,
                                                                   .type = function->result,
                                                                   .function = function,
                                                                   .arguments = std::move(arguments)});
}

inline pxl::ExpressionPtr binary_of(std::string_view name, const pxl::ExpressionPtr& a, const pxl::ExpressionPtr& b) {
    return call_of(find_operator(name, {a->type, b->type}), {a, b});
}

inline pxl::NodePtr map_of(const pxl::NodePtr& input, const std::vector<pxl::ExpressionPtr>& columns) {
    table::Relation relation;
    for (const pxl::ExpressionPtr& column : columns)
        relation.push_back({.type = column->type});
    return node_of({relation, {input}, pxl::MapOp{columns}});
}

/// For the operators that keep the relation of their input.
inline pxl::NodePtr after(const pxl::NodePtr& input, decltype(pxl::Node::op) op) {
    return node_of({input->relation, {input}, std::move(op)});
}

inline pxl::NodePtr union_of(const pxl::NodePtr& first, const pxl::NodePtr& second) {
    return node_of({first->relation, {first, second}, pxl::UnionOp{}});
}

inline pxl::NodePtr group_by(const pxl::NodePtr& input,
                             const std::vector<size_t>& keys,
                             std::string_view function,
                             size_t column) {
    const pxl::AggregateFunction* aggregate = find_aggregate(function, input->relation[column].type);
    table::Relation relation;
    for (const size_t key : keys)
        relation.push_back(input->relation[key]);
    relation.push_back({.type = aggregate->result});
    return node_of({relation, {input}, pxl::AggregateOp{keys, {{aggregate, column}}}});
}

/// With all columns of both sides.
inline pxl::NodePtr join_of(const pxl::NodePtr& left, const pxl::NodePtr& right, pxl::JoinOp op) {
    table::Relation relation;
    for (size_t input = 0; input < 2; ++input) {
        const table::Relation& side = (input == 0 ? left : right)->relation;
        relation.insert(relation.end(), side.begin(), side.end());
        for (size_t column = 0; column < side.size(); ++column)
            op.outputs.push_back({input, column});
    }
    return node_of({relation, {left, right}, std::move(op)});
}

}  // namespace belfry::executor_test
