#include "query/pxl/row_pushdown.h"

#include "query/pxl/plan_edit.h"
#include "query/pxl/script_limits.h"
#include "query/pxl/term.h"

#include <algorithm>
#include <set>
#include <unordered_map>
#include <unordered_set>

namespace belfry::pxl {
namespace {

using table::Type;

bool reads_columns(const Expression& expression) {
    bool reads = false;
    visit_columns(expression, [&](size_t /*column*/) { reads = true; });
    return reads;
}

ExpressionPtr call_of(std::string_view name, std::vector<ExpressionPtr> arguments, table::Semantic semantic) {
    std::vector<Type> types;
    types.reserve(arguments.size());
    for (const ExpressionPtr& argument : arguments)
        types.push_back(argument->type);
    const Function* function = find_function(name, types);
    INVARIANT(function != nullptr, "the operator has an overload for strings");
    return std::make_shared<Expression>(Expression{.kind = Expression::Kind::call,
                                                   .type = function->result,
                                                   .semantic = semantic,
                                                   .function = function,
                                                   .arguments = std::move(arguments)});
}

/// Whether `key`, an expression over the rows of `input`, is the result of a lookup on the node that holds the row. Any other
/// key, such as a name from a request header, may identify a workload of another node.
bool names_own_workload(const Expression& key, const Node& input) {
    std::vector<std::pair<const Expression*, const Node*>> pending = {{&key, &input}};
    std::set<std::pair<const Expression*, const Node*>> seen;
    while (!pending.empty()) {
        const auto [expression, node] = pending.back();
        pending.pop_back();
        if (!seen.emplace(expression, node).second) continue;
        if (expression->kind == Expression::Kind::call && expression->function->lookup != Lookup::none) continue;
        if (expression->kind != Expression::Kind::column || node->inputs.empty()) return false;
        // Filters and unions keep the positions of their columns.
        const auto* map = std::get_if<MapOp>(&node->op);
        for (const NodePtr& below : node->inputs)
            pending.emplace_back(map != nullptr ? map->columns[expression->column].get() : expression, below.get());
    }
    return true;
}

/// Rewrites the expressions of one operator over the relation of `PushedRows::remote`, and finds their parts that a node can
/// compute from its own rows.
class ExpressionSplitter {
  public:
    explicit ExpressionSplitter(const PushedRows& input) : input_(input) {}

    /// Null if the result is too large.
    ExpressionPtr substitute(const ExpressionPtr& expression) {
        ExpressionPtr out = replace(expression);
        const Facts& facts = facts_of(out);
        return facts.is_local || (facts.size <= TERM_SIZE_MAX && facts.height <= SCRIPT_NESTING_MAX) ? out : nullptr;
    }

    bool is_local(const ExpressionPtr& expression) { return facts_of(expression).is_local; }

    /// Moves the local parts of the merger's expressions into a map on top of `rows.remote`.
    PushedRows lift_all(PushedRows rows) {
        for (std::vector<ExpressionPtr>* list : {&rows.columns, &rows.filters})
            for (ExpressionPtr& expression : *list)
                expression = lift(expression);
        rows.remote = unnamed_map(std::move(rows.remote), std::move(lifted_));
        return rows;
    }

  private:
    struct Facts {
        ExpressionPtr expression;  // keeps its address from being reused
        bool is_local = true;
        size_t size = 1;
        size_t height = 1;
    };

    ExpressionPtr replace(const ExpressionPtr& expression) {
        if (expression->kind == Expression::Kind::constant) return expression;
        if (is_column(expression)) return input_.columns[expression->column];
        auto call = std::make_shared<Expression>(*expression);
        for (ExpressionPtr& argument : call->arguments)
            argument = replace(argument);
        const bool is_empty_if_unknown = call->type == Type::string && call->semantic != table::Semantic::pod_status &&
                                         call->semantic != table::Semantic::container_status;
        return is_empty_if_unknown && may_name_other_node(*call) && is_local(call->arguments[0]) ? own_node_first(call)
                                                                                                 : call;
    }

    [[nodiscard]] bool may_name_other_node(const Expression& call) const {
        if (call.function->lookup != Lookup::workload) return call.function->lookup == Lookup::address;
        return reads_columns(call) && !names_own_workload(*call.arguments[0], *input_.remote);
    }

    /// Hosts reuse container addresses and unit names, so the node that holds the row is asked first.
    ExpressionPtr own_node_first(const ExpressionPtr& call) {
        const ExpressionPtr own = std::make_shared<Expression>(*call);
        facts_[own.get()] = {.expression = own};
        const ExpressionPtr empty = constant_term(Type::string, std::string_view()).expression;
        return call_of("select", {call_of("notEqual", {own, empty}, table::Semantic::none), own, call}, call->semantic);
    }

    const Facts& facts_of(const ExpressionPtr& expression) {
        if (const auto known = facts_.find(expression.get()); known != facts_.end()) return known->second;
        Facts facts{.expression = expression};
        for (const ExpressionPtr& argument : expression->arguments) {
            const Facts& below = facts_of(argument);
            facts.is_local = facts.is_local && below.is_local;
            facts.size += below.size;
            facts.height = std::max(facts.height, below.height + 1);
        }
        const Lookup lookup = expression->function != nullptr ? expression->function->lookup : Lookup::none;
        // A constant may name a workload of any node.
        const bool has_constant_key = lookup != Lookup::none && lookup != Lookup::node && !reads_columns(*expression);
        if (has_constant_key || (lookup != Lookup::none && may_name_other_node(*expression))) facts.is_local = false;
        return facts_[expression.get()] = std::move(facts);
    }

    ExpressionPtr lift(const ExpressionPtr& expression) {
        if (is_local(expression)) return lifted_column(expression);
        auto call = std::make_shared<Expression>(*expression);
        for (ExpressionPtr& argument : call->arguments)
            if (argument->kind != Expression::Kind::constant) argument = lift(argument);
        return call;
    }

    ExpressionPtr lifted_column(const ExpressionPtr& expression) {
        const auto found = std::find_if(lifted_.begin(), lifted_.end(), [&](const ExpressionPtr& other) {
            return other == expression ||
                   (is_column(other) && is_column(expression) && other->column == expression->column);
        });
        const auto index = static_cast<size_t>(found - lifted_.begin());
        if (found == lifted_.end()) lifted_.push_back(expression);
        return std::make_shared<Expression>(Expression{.kind = Expression::Kind::column,
                                                       .type = expression->type,
                                                       .semantic = expression->semantic,
                                                       .column = index});
    }

    const PushedRows& input_;  // outlives this
    std::unordered_map<const Expression*, Facts> facts_;
    std::vector<ExpressionPtr> lifted_;
};

void collect_conjuncts(const ExpressionPtr& predicate, std::vector<ExpressionPtr>& out) {
    const bool is_conjunction = predicate->kind == Expression::Kind::call &&
                                predicate->function->name == "logicalAnd" &&
                                predicate->arguments[0]->type == Type::boolean;
    if (!is_conjunction) {
        out.push_back(predicate);
        return;
    }
    for (const ExpressionPtr& argument : predicate->arguments)
        collect_conjuncts(argument, out);
}

}  // namespace

bool is_column(const ExpressionPtr& expression) {
    return expression->kind == Expression::Kind::column;
}

NodePtr unnamed_map(NodePtr input, std::vector<ExpressionPtr> columns) {
    table::Relation relation;
    for (const ExpressionPtr& column : columns)
        relation.push_back({.type = column->type, .semantic = column->semantic});
    return std::make_shared<Node>(Node{std::move(relation), {std::move(input)}, MapOp{std::move(columns)}});
}

PushedRows PushedRows::of(NodePtr node) {
    PushedRows out{.remote = std::move(node)};
    for (size_t column = 0; column < out.remote->relation.size(); ++column)
        out.columns.push_back(column_expression(out.remote->relation, column));
    return out;
}

bool PushedRows::is_complete() const {
    return filters.empty() && std::all_of(columns.begin(), columns.end(), is_column);
}

std::optional<PushedRows> push_map(const PushedRows& input, std::span<const ExpressionPtr> columns) {
    ExpressionSplitter splitter(input);
    PushedRows out{.remote = input.remote, .filters = input.filters};
    for (const ExpressionPtr& column : columns) {
        out.columns.push_back(splitter.substitute(column));
        if (!out.columns.back()) return std::nullopt;
    }
    return splitter.lift_all(std::move(out));
}

std::optional<PushedRows> push_predicate(const PushedRows& input, const ExpressionPtr& predicate) {
    ExpressionSplitter splitter(input);
    std::vector<ExpressionPtr> conjuncts;
    collect_conjuncts(predicate, conjuncts);
    if (conjuncts.size() > SCRIPT_NESTING_MAX) conjuncts = {predicate};
    PushedRows out = input;
    for (const ExpressionPtr& conjunct : conjuncts) {
        ExpressionPtr condition = splitter.substitute(conjunct);
        if (!condition) return std::nullopt;
        if (splitter.is_local(condition))
            out.remote =
                std::make_shared<Node>(Node{out.remote->relation, {out.remote}, FilterOp{std::move(condition)}});
        else
            out.filters.push_back(std::move(condition));
    }
    return out.filters.size() == input.filters.size() ? out : splitter.lift_all(std::move(out));
}

}  // namespace belfry::pxl
