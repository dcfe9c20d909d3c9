#include "query/pxl/column_pruning.h"

#include "query/pxl/plan_edit.h"

#include <set>
#include <unordered_map>

namespace belfry::pxl {
namespace {

/// Columns are identified by their index before pruning.
struct PrunedNode {
    std::set<size_t> kept;
    NodePtr node;
    std::vector<size_t> new_index;  // valid for the kept columns
};

template <typename Item>
std::vector<Item> kept_items(const std::vector<Item>& items, const std::set<size_t>& kept) {
    std::vector<Item> result;
    for (const size_t index : kept)
        result.push_back(items[index]);
    return result;
}

class ColumnPruner {
  public:
    void run(Plan& plan) {
        const std::vector<NodePtr> order = topological_order(plan);
        for (const PlanOutput& output : plan.outputs)
            keep_first(*output.node, output.node->relation.size());
        for (auto node = order.rbegin(); node != order.rend(); ++node)
            mark(**node);
        for (const NodePtr& node : order)
            rebuild(*node);
        for (PlanOutput& output : plan.outputs)
            output.node = nodes_[output.node.get()].node;
    }

  private:
    PrunedNode& input_of(const Node& node, size_t index = 0) { return nodes_[node.inputs[index].get()]; }

    void keep_first(const Node& node, size_t count) {
        for (size_t column = 0; column < count; ++column)
            nodes_[&node].kept.insert(column);
    }

    /// Completes the node's own columns, and marks what they need of its inputs. All consumers have been marked.
    void mark(const Node& node) {
        std::set<size_t>& kept = nodes_[&node].kept;
        if (const auto* map = std::get_if<MapOp>(&node.op)) {
            for (const size_t column : kept)
                visit_columns(*map->columns[column], [&](size_t used) { input_of(node).kept.insert(used); });
        } else if (const auto* aggregate = std::get_if<AggregateOp>(&node.op)) {
            const size_t keys = aggregate->keys.size();
            keep_first(node, keys);
            for (const size_t column : kept)
                input_of(node).kept.insert(column < keys ? aggregate->keys[column]
                                                         : aggregate->values[column - keys].column);
        } else if (const auto* join = std::get_if<JoinOp>(&node.op)) {
            input_of(node, 0).kept.insert(join->left_keys.begin(), join->left_keys.end());
            input_of(node, 1).kept.insert(join->right_keys.begin(), join->right_keys.end());
            for (const size_t column : kept)
                input_of(node, join->outputs[column].input).kept.insert(join->outputs[column].column);
        } else {
            mark_own_use(node, kept);
            for (const NodePtr& input : node.inputs)
                nodes_[input.get()].kept.insert(kept.begin(), kept.end());
        }
    }

    /// For operators that output the columns of their input.
    void mark_own_use(const Node& node, std::set<size_t>& kept) {
        if (const auto* filter = std::get_if<FilterOp>(&node.op)) {
            visit_columns(*filter->predicate, [&](size_t used) { kept.insert(used); });
        } else if (const auto* sort = std::get_if<SortOp>(&node.op)) {
            for (const SortOp::Key& key : sort->keys)
                kept.insert(key.column);
        } else if (std::holds_alternative<UnionOp>(node.op)) {
            if (const auto time = find_field(node.relation, "time_")) kept.insert(*time);
        } else if (std::holds_alternative<TableFunctionOp>(node.op)) {
            keep_first(node, node.relation.size());
        }
    }

    static ExpressionPtr renumber(const ExpressionPtr& expression, const std::vector<size_t>& new_index) {
        return replace_columns(expression, [&](const Expression& column) {
            auto copy = std::make_shared<Expression>(column);
            copy->column = new_index[column.column];
            return copy;
        });
    }

    static void renumber(std::vector<size_t>& columns, const std::vector<size_t>& new_index) {
        for (size_t& column : columns)
            column = new_index[column];
    }

    void rebuild(const Node& original) {
        PrunedNode& pruned = nodes_[&original];
        pruned.new_index.resize(original.relation.size());
        size_t next = 0;
        for (const size_t column : pruned.kept)
            pruned.new_index[column] = next++;
        Node node{kept_items(original.relation, pruned.kept), {}, original.op};
        for (const NodePtr& input : original.inputs)
            node.inputs.push_back(nodes_[input.get()].node);

        if (auto* scan = std::get_if<ScanOp>(&node.op)) {
            scan->request.columns = kept_items(scan->request.columns, pruned.kept);
        } else if (auto* map = std::get_if<MapOp>(&node.op)) {
            map->columns = kept_items(map->columns, pruned.kept);
            for (ExpressionPtr& expression : map->columns)
                expression = renumber(expression, input_of(original).new_index);
        } else if (auto* aggregate = std::get_if<AggregateOp>(&node.op)) {
            rebuild_aggregate(original, *aggregate);
        } else if (auto* join = std::get_if<JoinOp>(&node.op)) {
            rebuild_join(original, *join);
        } else {
            rebuild_row_operator(original, node);
        }
        pruned.node = std::make_shared<Node>(std::move(node));
    }

    void rebuild_aggregate(const Node& original, AggregateOp& aggregate) {
        const std::vector<size_t>& new_index = input_of(original).new_index;
        renumber(aggregate.keys, new_index);
        const std::vector<AggregateOp::Value> values = std::exchange(aggregate.values, {});
        for (size_t i = 0; i < values.size(); ++i) {
            if (nodes_[&original].kept.contains(aggregate.keys.size() + i))
                aggregate.values.push_back({values[i].function, new_index[values[i].column]});
        }
    }

    void rebuild_join(const Node& original, JoinOp& join) {
        renumber(join.left_keys, input_of(original, 0).new_index);
        renumber(join.right_keys, input_of(original, 1).new_index);
        join.outputs = kept_items(join.outputs, nodes_[&original].kept);
        for (JoinOp::Output& output : join.outputs)
            output.column = input_of(original, output.input).new_index[output.column];
    }

    /// A shared input can have columns for other consumers, which a projection removes.
    void rebuild_row_operator(const Node& original, Node& node) {
        const PrunedNode& pruned = nodes_[&original];
        for (size_t i = 0; i < node.inputs.size(); ++i) {
            const PrunedNode& input = input_of(original, i);
            if (input.kept.size() == pruned.kept.size()) continue;
            std::vector<size_t> columns(pruned.kept.begin(), pruned.kept.end());
            renumber(columns, input.new_index);
            node.inputs[i] = std::make_shared<Node>(projection(input.node, columns));
        }
        if (auto* filter = std::get_if<FilterOp>(&node.op))
            filter->predicate = renumber(filter->predicate, pruned.new_index);
        if (auto* sort = std::get_if<SortOp>(&node.op)) {
            for (SortOp::Key& key : sort->keys)
                key.column = pruned.new_index[key.column];
        }
    }

    std::unordered_map<const Node*, PrunedNode> nodes_;
};

}  // namespace

void prune_columns(Plan& plan) {
    ColumnPruner().run(plan);
}

}  // namespace belfry::pxl
