#include "query/pxl/plan_split.h"

#include "query/pxl/optimizer.h"
#include "query/pxl/plan_edit.h"
#include "query/pxl/row_pushdown.h"
#include "query/pxl/term.h"
#include "table/schemas.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <unordered_map>

namespace belfry::pxl {
namespace {

NodePtr shared_node(Node node) {
    return std::make_shared<Node>(std::move(node));
}

void add_needs(const Expression& expression, MetadataNeeds& needs) {
    if (expression.kind != Expression::Kind::call) return;
    const Lookup lookup = expression.function->lookup;
    needs.processes = needs.processes || lookup == Lookup::process;
    needs.workloads = needs.workloads || lookup == Lookup::workload;
    needs.addresses = needs.addresses || lookup == Lookup::address;
    needs.host_names = needs.host_names || lookup == Lookup::host_name;
    for (const ExpressionPtr& argument : expression.arguments)
        add_needs(*argument, needs);
}

/// Visits the nodes of a plan after their inputs. A node is either pushed down, or replaced by a node of the merger's plan.
class PlanSplitter {
  public:
    explicit PlanSplitter(const FragmentSources& sources) : sources_(sources) {}

    void visit(const Node& node) {
        if (std::optional<PushedRows> rows = push_down(node))
            pushed_.emplace(&node, *std::move(rows));
        else
            merged_[&node] = merge(node);
    }

    SplitPlan finish(Plan plan) && {
        for (PlanOutput& output : plan.outputs)
            output.node = merged(*output.node);
        out_.merger = std::move(plan);
        for (const NodePtr& node : topological_order(out_.merger)) {
            if (const auto* filter = std::get_if<FilterOp>(&node->op)) add_needs(*filter->predicate, out_.needs);
            if (const auto* map = std::get_if<MapOp>(&node->op))
                for (const ExpressionPtr& column : map->columns)
                    add_needs(*column, out_.needs);
        }
        out_.needs.all_processes = out_.needs.processes && has_upid_states_;
        Plan streams = out_.merger;
        std::erase_if(streams.outputs, [](const PlanOutput& output) { return !output.streaming; });
        for (const NodePtr& node : topological_order(streams))
            if (const auto found = fragment_of_scan_.find(node.get()); found != fragment_of_scan_.end())
                out_.fragments[found->second].streaming = true;
        return std::move(out_);
    }

  private:
    [[nodiscard]] const PushedRows* pushed(const NodePtr& node) const {
        const auto found = pushed_.find(node.get());
        return found == pushed_.end() ? nullptr : &found->second;
    }

    [[nodiscard]] std::optional<PushedRows> push_down(const Node& node) const {
        if (const auto* scan = std::get_if<ScanOp>(&node.op))
            return is_captured(*scan->source) ? std::optional(PushedRows::of(shared_node(node))) : std::nullopt;
        if (std::holds_alternative<UnionOp>(node.op)) return push_union(node);
        const PushedRows* input = node.inputs.size() == 1 ? pushed(node.inputs[0]) : nullptr;
        if (input == nullptr) return std::nullopt;
        if (const auto* map = std::get_if<MapOp>(&node.op)) return push_map(*input, map->columns);
        if (const auto* filter = std::get_if<FilterOp>(&node.op)) return push_predicate(*input, filter->predicate);
        return std::nullopt;
    }

    [[nodiscard]] std::optional<PushedRows> push_union(const Node& node) const {
        Node remote{node.relation, {}, UnionOp{}};
        for (const NodePtr& input : node.inputs) {
            const PushedRows* rows = pushed(input);
            if (rows == nullptr || !rows->is_complete()) return std::nullopt;
            remote.inputs.push_back(unnamed_map(rows->remote, rows->columns));
        }
        return PushedRows::of(shared_node(std::move(remote)));
    }

    NodePtr merge(const Node& node) {
        const PushedRows* input = node.inputs.size() == 1 ? pushed(node.inputs[0]) : nullptr;
        Node copy = node;
        if (input != nullptr && std::holds_alternative<AggregateOp>(node.op))
            if (NodePtr aggregated = aggregate_in_two_phases(node, *input)) return aggregated;
        const std::optional<PushedRows> limited = input != nullptr ? limit_each_node(node, *input) : std::nullopt;
        if (limited && std::holds_alternative<SortOp>(node.op)) {
            copy.inputs = {receive(*limited, node.relation)};
        } else if (limited) {
            copy.inputs = {in_time_order(receive(*limited, node.relation))};
        } else {
            for (NodePtr& each : copy.inputs)
                each = merged(*each);
        }
        return shared_node(std::move(copy));
    }

    /// The first rows of the fleet are among the first rows of each node.
    static std::optional<PushedRows> limit_each_node(const Node& node, PushedRows rows) {
        if (!rows.filters.empty()) return std::nullopt;
        Node remote{rows.remote->relation, {rows.remote}, node.op};
        if (auto* sort = std::get_if<SortOp>(&remote.op); sort != nullptr && sort->limit) {
            for (SortOp::Key& key : sort->keys) {
                if (!is_column(rows.columns[key.column])) return std::nullopt;
                key.column = rows.columns[key.column]->column;
            }
        } else if (!std::holds_alternative<LimitOp>(node.op)) {
            return std::nullopt;
        }
        rows.remote = shared_node(std::move(remote));
        return rows;
    }

    /// Each node groups by the columns that the merger's keys and filters read. Null if a value needs the merger.
    NodePtr aggregate_in_two_phases(const Node& node, const PushedRows& input) {
        const auto& whole = std::get<AggregateOp>(node.op);
        std::vector<ExpressionPtr> remote_columns;
        std::map<size_t, size_t> key_positions;
        const auto over_keys = [&](const ExpressionPtr& expression) {
            return replace_columns(expression, [&](const Expression& column) {
                const auto [entry, added] = key_positions.try_emplace(column.column, remote_columns.size());
                if (added) remote_columns.push_back(std::make_shared<Expression>(column));
                auto key = std::make_shared<Expression>(column);
                key->column = entry->second;
                return key;
            });
        };
        PushedRows rows;
        for (const size_t key : whole.keys)
            rows.columns.push_back(over_keys(input.columns[key]));
        for (const ExpressionPtr& filter : input.filters)
            rows.filters.push_back(over_keys(filter));
        // Without a key, a node that has no rows would send one group.
        if (remote_columns.empty() && !whole.keys.empty())
            remote_columns.push_back(constant_term(table::Type::int64, int64_t{0}).expression);

        AggregateOp partial{.keys = std::vector<size_t>(remote_columns.size()), .phase = AggregateOp::Phase::partial};
        std::iota(partial.keys.begin(), partial.keys.end(), 0);
        AggregateOp merging{.keys = std::vector<size_t>(whole.keys.size()), .phase = AggregateOp::Phase::merge};
        std::iota(merging.keys.begin(), merging.keys.end(), 0);
        for (const AggregateOp::Value& value : whole.values) {
            const ExpressionPtr& column = input.columns[value.column];
            if (!is_column(column)) return nullptr;
            has_upid_states_ = has_upid_states_ || value.function->result == table::Type::uint128;
            partial.values.push_back({value.function, remote_columns.size()});
            remote_columns.push_back(column);
        }
        const NodePtr grouped = unnamed_map(input.remote, std::move(remote_columns));
        table::Relation states = grouped->relation;
        for (const AggregateOp::Value& value : partial.values) {
            states[value.column] = {.type = table::Type::string};
            merging.values.push_back({value.function, rows.columns.size()});
            rows.columns.push_back(column_expression(states, value.column));
        }
        rows.remote = shared_node({std::move(states), {grouped}, std::move(partial)});
        return shared_node({node.relation, {unnamed_map(filtered(rows), rows.columns)}, std::move(merging)});
    }

    /// The node of the merger's plan that has the rows of `original`.
    NodePtr merged(const Node& original) {
        NodePtr& known = merged_[&original];
        if (!known) known = in_time_order(receive(pushed_.at(&original), original.relation));
        return known;
    }

    /// A union interleaves the nodes' rows by time, if a consumer depends on their order.
    static NodePtr in_time_order(const NodePtr& node) { return shared_node({node->relation, {node}, UnionOp{}}); }

    NodePtr receive(const PushedRows& rows, const table::Relation& relation) {
        return shared_node({relation, {filtered(rows)}, MapOp{rows.columns}});
    }

    NodePtr filtered(const PushedRows& rows) {
        const table::Relation& relation = rows.remote->relation;
        ScanOp scan{.source = sources_(out_.fragments.size(), relation)};
        scan.request.columns.resize(relation.size());
        std::iota(scan.request.columns.begin(), scan.request.columns.end(), 0);
        NodePtr node = shared_node({relation, {}, std::move(scan)});
        fragment_of_scan_[node.get()] = out_.fragments.size();
        out_.fragments.push_back({rows.remote});
        for (const ExpressionPtr& filter : rows.filters)
            node = shared_node({relation, {node}, FilterOp{filter}});
        return node;
    }

    const FragmentSources& sources_;  // outlives this
    std::unordered_map<const Node*, PushedRows> pushed_;
    std::unordered_map<const Node*, NodePtr> merged_;
    std::unordered_map<const Node*, size_t> fragment_of_scan_;
    bool has_upid_states_ = false;
    SplitPlan out_;
};

}  // namespace

bool is_captured(const TableSource& source) {
    const std::span<const table::Schema> all = table::schemas();
    return std::any_of(all.begin(), all.end(),
                       [&](const table::Schema& schema) { return schema.name == source.name(); });
}

Result<SplitPlan> split_plan(Plan plan, query::Context& context, const FragmentSources& sources) {
    // One more row than its limit shows that an output is truncated, so no node needs to send more.
    for (size_t index = 0; index < plan.outputs.size(); ++index) {
        NodePtr& node = plan.outputs[index].node;
        if (const uint64_t rows = plan.rows_max_of(index); rows != UINT64_MAX)
            node = shared_node({node->relation, {node}, LimitOp{rows + 1}});
    }
    TRY(optimize(plan, context));
    const std::vector<NodePtr> order = topological_order(plan);
    PlanSplitter splitter(sources);
    for (const NodePtr& node : order) {
        TRY(context.check());
        splitter.visit(*node);
    }
    return std::move(splitter).finish(std::move(plan));
}

}  // namespace belfry::pxl
