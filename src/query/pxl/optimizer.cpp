#include "query/pxl/optimizer.h"

#include "query/pxl/column_pruning.h"
#include "query/pxl/plan_edit.h"
#include "query/pxl/print.h"
#include "query/pxl/script_limits.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

namespace belfry::pxl {
namespace {

/// The maps that one filter or limit may pass. Each is copied, so this bounds the optimizer's work.
constexpr size_t PUSHDOWN_DISTANCE_MAX = 64;
/// Each scan has its own copy of a hint. A longer string is left to the filter.
constexpr size_t HINT_BYTES_MAX = 256;

/// Rewritten nodes with several consumers. A rule must not absorb one, because its work would be done twice.
using SharedNodes = std::unordered_set<const Node*>;
/// Gets the original node and a copy with rewritten inputs, and returns the replacement, which has the same relation.
using RewriteRule = std::function<NodePtr(const Node& original, Node node, const SharedNodes& shared)>;

NodePtr own_node(Node node) {
    return std::make_shared<Node>(std::move(node));
}

NodePtr with_input(Node node, NodePtr input) {
    node.inputs = {std::move(input)};
    return own_node(std::move(node));
}

Status rewrite_plan(Plan& plan, query::Context& context, const RewriteRule& rule) {
    const std::vector<NodePtr> order = topological_order(plan);
    std::unordered_map<const Node*, size_t> consumers;
    for (const PlanOutput& output : plan.outputs)
        ++consumers[output.node.get()];
    for (const NodePtr& node : order) {
        for (const NodePtr& input : node->inputs)
            ++consumers[input.get()];
    }
    std::unordered_map<const Node*, NodePtr> replacements;
    SharedNodes shared;
    for (const NodePtr& original : order) {
        TRY(context.check());
        Node node = *original;
        for (NodePtr& input : node.inputs) {
            const auto replacement = replacements.find(input.get());
            input = replacement->second;
            if (!shared.contains(input.get())) replacements.erase(replacement);  // frees what a rule absorbs
        }
        const NodePtr& rewritten = replacements[original.get()] = rule(*original, std::move(node), shared);
        if (consumers[original.get()] > 1) shared.insert(rewritten.get());
    }
    for (PlanOutput& output : plan.outputs)
        output.node = replacements[output.node.get()];
    return {};
}

const MapOp* exclusive_map(const NodePtr& node, const SharedNodes& shared) {
    return shared.contains(node.get()) ? nullptr : std::get_if<MapOp>(&node->op);
}

ExpressionPtr inline_map(const ExpressionPtr& expression, const MapOp& map) {
    return replace_columns(expression, [&](const Expression& column) { return map.columns[column.column]; });
}

bool is_call_of(const Expression& expression, std::string_view function) {
    return expression.kind == Expression::Kind::call && expression.function->name == function;
}

/// A filter passes maps whose computed columns it does not read. It never passes another filter: the script's order
/// holds.
NodePtr push_filter(const ExpressionPtr& predicate, const NodePtr& input, const SharedNodes& shared, size_t distance) {
    const MapOp* map = distance < PUSHDOWN_DISTANCE_MAX ? exclusive_map(input, shared) : nullptr;
    bool passes = map != nullptr;
    if (passes)
        visit_columns(*predicate,
                      [&](size_t column) { passes &= map->columns[column]->kind == Expression::Kind::column; });
    if (passes)
        return with_input(*input, push_filter(inline_map(predicate, *map), input->inputs[0], shared, distance + 1));
    // With a scan of its own, the filter can give it hints. Scans that stay identical are shared again later.
    const bool is_scan = std::holds_alternative<ScanOp>(input->op);
    return own_node({input->relation, {is_scan ? own_node(*input) : input}, FilterOp{predicate}});
}

NodePtr push_limit(uint64_t rows, const NodePtr& input, const SharedNodes& shared, size_t distance) {
    if (distance < PUSHDOWN_DISTANCE_MAX && exclusive_map(input, shared) != nullptr)
        return with_input(*input, push_limit(rows, input->inputs[0], shared, distance + 1));
    if (!std::holds_alternative<SortOp>(input->op) || shared.contains(input.get()))
        return own_node({input->relation, {input}, LimitOp{rows}});
    Node sort = *input;
    std::optional<uint64_t>& limit = std::get<SortOp>(sort.op).limit;
    limit = std::min(limit.value_or(rows), rows);
    return own_node(std::move(sort));
}

NodePtr push_down(const Node& /*original*/, Node node, const SharedNodes& shared) {
    if (const auto* limit = std::get_if<LimitOp>(&node.op)) return push_limit(limit->rows, node.inputs[0], shared, 0);
    const auto* filter = std::get_if<FilterOp>(&node.op);
    if (filter == nullptr) return own_node(std::move(node));
    if (filter->predicate->kind != Expression::Kind::constant)
        return push_filter(filter->predicate, node.inputs[0], shared, 0);
    return filter->predicate->value->integers[0] != 0 ? node.inputs[0] : push_limit(0, node.inputs[0], shared, 0);
}

/// A private copy of the maps and filters down to a scan, which gets the floor. Null unless `column` is that scan's `time_`.
NodePtr with_time_floor(const Node& node, size_t column, const std::shared_ptr<int64_t>& floor_ns, size_t distance) {
    Node copy = node;
    if (auto* scan = std::get_if<ScanOp>(&copy.op)) {
        if (scan->source->relation()[scan->request.columns[column]].name != "time_") return nullptr;
        scan->request.time_floor_ns = floor_ns;
        return own_node(std::move(copy));
    }
    const auto* map = std::get_if<MapOp>(&node.op);
    const bool passes = map != nullptr ? map->columns[column]->kind == Expression::Kind::column
                                       : std::holds_alternative<FilterOp>(node.op);
    if (!passes || distance == PUSHDOWN_DISTANCE_MAX) return nullptr;
    NodePtr input = with_time_floor(*node.inputs[0], map != nullptr ? map->columns[column]->column : column, floor_ns,
                                    distance + 1);
    return input ? with_input(std::move(copy), std::move(input)) : nullptr;
}

/// A sort that keeps the newest rows lets its scan skip the older ones.
NodePtr read_newest_first(const Node& /*original*/, Node node, const SharedNodes& /*shared*/) {
    auto* sort = std::get_if<SortOp>(&node.op);
    if (sort == nullptr || !sort->limit || sort->keys.empty() || !sort->keys[0].descending)
        return own_node(std::move(node));
    const auto floor_ns = std::make_shared<int64_t>(INT64_MIN);
    if (NodePtr input = with_time_floor(*node.inputs[0], sort->keys[0].column, floor_ns, 0)) {
        sort->time_floor_ns = floor_ns;
        node.inputs[0] = std::move(input);
    }
    return own_node(std::move(node));
}

/// The string that a column must equal, by column index. The strings belong to the plan's constants.
using Equalities = std::map<size_t, std::string_view>;

void collect_equalities(const Expression& predicate, Equalities& out) {
    if (is_call_of(predicate, "logicalAnd")) {
        for (const ExpressionPtr& argument : predicate.arguments)
            collect_equalities(*argument, out);
    }
    for (size_t side = 0; side < 2 && is_call_of(predicate, "equal"); ++side) {
        const Expression& column = *predicate.arguments[side];
        const Expression& value = *predicate.arguments[1 - side];
        if (column.kind == Expression::Kind::column && value.kind == Expression::Kind::constant &&
            value.type == table::Type::string)
            out[column.column] = value.value->string_at(0);
    }
}

/// What a node demands of its input rows, given what its consumers demand of its own.
Equalities input_equalities(const Node& node, const Equalities& demanded) {
    Equalities result;
    if (const auto* filter = std::get_if<FilterOp>(&node.op)) {
        result = demanded;
        collect_equalities(*filter->predicate, result);
    } else if (const auto* map = std::get_if<MapOp>(&node.op)) {
        for (const auto& [column, value] : demanded) {
            if (map->columns[column]->kind == Expression::Kind::column) result[map->columns[column]->column] = value;
        }
    }
    return result;
}

/// A scan gets the equalities that all of its consumers demand.
Status add_scan_hints(Plan& plan, query::Context& context) {
    const std::vector<NodePtr> order = topological_order(plan);
    std::unordered_map<const Node*, Equalities> demands;
    for (const PlanOutput& output : plan.outputs)
        demands[output.node.get()] = {};
    for (auto node = order.rbegin(); node != order.rend(); ++node) {
        const Node& consumer = **node;
        const Equalities own = input_equalities(consumer, demands[&consumer]);
        for (const NodePtr& input : consumer.inputs) {
            Equalities& common = demands.try_emplace(input.get(), own).first->second;
            std::erase_if(common, [&](const auto& entry) {
                return !own.contains(entry.first) || own.at(entry.first) != entry.second;
            });
        }
    }
    return rewrite_plan(plan, context, [&](const Node& original, Node node, const SharedNodes& /*shared*/) {
        if (auto* scan = std::get_if<ScanOp>(&node.op)) {
            scan->request.hints.clear();  // a distributed plan is optimized twice
            for (const auto& [column, value] : demands[&original])
                if (value.size() <= HINT_BYTES_MAX)
                    scan->request.hints.push_back({scan->request.columns[column], std::string(value)});
        }
        return own_node(std::move(node));
    });
}

Status share_subplans(Plan& plan, query::Context& context) {
    std::unordered_map<std::string, NodePtr> by_identity;
    return rewrite_plan(plan, context, [&](const Node& /*original*/, Node node, const SharedNodes& /*shared*/) {
        const auto* scan = std::get_if<ScanOp>(&node.op);
        if (scan != nullptr && scan->request.time_floor_ns) return own_node(std::move(node));  // it has one consumer
        NodePtr& known = by_identity[node_identity(node)];
        if (!known) known = own_node(std::move(node));
        return known;
    });
}

size_t expression_height(const Expression& expression) {
    size_t below = 0;
    for (const ExpressionPtr& argument : expression.arguments)
        below = std::max(below, expression_height(*argument));
    return below + 1;
}

/// None if a computed column of `inner` would be computed twice, or an expression would get too deep.
std::optional<MapOp> compose_maps(const MapOp& outer, const MapOp& inner) {
    std::vector<size_t> uses(inner.columns.size());
    for (const ExpressionPtr& expression : outer.columns)
        visit_columns(*expression, [&](size_t column) { ++uses[column]; });
    for (size_t i = 0; i < uses.size(); ++i) {
        if (uses[i] > 1 && inner.columns[i]->kind == Expression::Kind::call) return std::nullopt;
    }
    MapOp composed;
    for (const ExpressionPtr& expression : outer.columns) {
        composed.columns.push_back(inline_map(expression, inner));
        if (expression_height(*composed.columns.back()) > SCRIPT_NESTING_MAX) return std::nullopt;
    }
    return composed;
}

bool is_identity(const Node& node, const MapOp& map) {
    const table::Relation& input = node.inputs[0]->relation;
    if (input.size() != map.columns.size()) return false;
    for (size_t i = 0; i < input.size(); ++i) {
        if (map.columns[i]->kind != Expression::Kind::column || map.columns[i]->column != i) return false;
        if (node.relation[i].name != input[i].name || node.relation[i].semantic != input[i].semantic) return false;
    }
    return true;
}

NodePtr merge_maps(const Node& /*original*/, Node node, const SharedNodes& shared) {
    auto* map = std::get_if<MapOp>(&node.op);
    if (map == nullptr) return own_node(std::move(node));
    while (const MapOp* inner = exclusive_map(node.inputs[0], shared)) {
        std::optional<MapOp> composed = compose_maps(*map, *inner);
        if (!composed) break;
        *map = std::move(*composed);
        node.inputs[0] = NodePtr(node.inputs[0]->inputs[0]);
    }
    if (is_identity(node, *map)) return node.inputs[0];
    return own_node(std::move(node));
}

}  // namespace

Status optimize(Plan& plan, query::Context& context) {
    TRY(rewrite_plan(plan, context, push_down));
    TRY(rewrite_plan(plan, context, read_newest_first));
    TRY(add_scan_hints(plan, context));
    TRY(share_subplans(plan, context));
    prune_columns(plan);
    return rewrite_plan(plan, context, merge_maps);
}

}  // namespace belfry::pxl
