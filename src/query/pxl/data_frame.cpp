#include "query/pxl/data_frame.h"

#include "query/pxl/environment_filter.h"
#include "query/pxl/plan_edit.h"
#include "query/pxl/script_limits.h"
#include "query/pxl/script_time.h"
#include "query/pxl/term.h"

#include <algorithm>
#include <numeric>

namespace belfry::pxl {
namespace {

using table::Relation;
using ColumnIndexes = std::vector<size_t>;

constexpr int64_t HEAD_ROWS_DEFAULT = 5;

/// Adds a node whose inputs derive from `sources`.
Result<DataFrame> add_node(Compilation& compilation,
                           std::span<const DataFrame> sources,
                           Node node,
                           std::string_view blocks = {}) {
    DataFrame frame{.blocked_by = blocks};
    for (const DataFrame& source : sources) {
        frame.height = std::max(frame.height, source.height + 1);
        frame.streaming = frame.streaming || source.streaming;
        if (frame.blocked_by.empty()) frame.blocked_by = source.blocked_by;
    }
    if (frame.height > PLAN_DEPTH_MAX)
        return make_error(Code::invalid, "a DataFrame has more than the limit of {} consecutive operations",
                          PLAN_DEPTH_MAX);
    if (++compilation.nodes > PLAN_NODES_MAX)
        return make_error(Code::invalid, "the script has more than the limit of {} DataFrame operations",
                          PLAN_NODES_MAX);
    if (node.relation.size() > FRAME_COLUMNS_MAX)
        return make_error(Code::invalid, "a DataFrame has more than the limit of {} columns", FRAME_COLUMNS_MAX);
    TRY(compilation.charge(node.relation.size() + sources.size()));
    frame.node = std::make_shared<Node>(std::move(node));
    return frame;
}

Result<ScriptValue> derive(Compilation& compilation, const DataFrame& source, Node node, std::string_view blocks = {}) {
    return ScriptValue(TRY(add_node(compilation, {&source, 1}, std::move(node), blocks)));
}

Status check_name_size(std::string_view name) {
    if (!name.empty() && name.size() <= SCRIPT_NAME_BYTES_MAX) return {};
    return make_error(Code::invalid, "the name of a column or table must have 1 to {} bytes", SCRIPT_NAME_BYTES_MAX);
}

/// Descriptions would be copied into every node.
Relation without_descriptions(Relation relation) {
    for (table::Field& field : relation)
        field.description.clear();
    return relation;
}

Result<size_t> column_index(const Relation& relation, std::string_view name) {
    if (const std::optional<size_t> index = find_field(relation, name)) return *index;
    std::vector<std::string_view> known;
    for (const table::Field& field : relation)
        known.emplace_back(field.name);
    return unknown_name("column", name, known);
}

/// `names` is a string or a list of strings.
Result<ColumnIndexes> column_indexes(Compilation& compilation, const Relation& relation, const ScriptValue& names) {
    TRY(compilation.charge(items_of(names).size()));
    ColumnIndexes columns;
    for (const ScriptValue& name : items_of(names)) {
        const std::string_view text = TRY(as_string(name, "a column name"));
        columns.push_back(TRY(column_index(relation, text)));
    }
    return columns;
}

Result<ColumnIndexes> distinct_columns(Compilation& compilation, const Relation& relation, const ScriptValue& names) {
    const ColumnIndexes listed = TRY(column_indexes(compilation, relation, names));
    ColumnIndexes columns;
    for (const size_t column : listed) {
        if (std::find(columns.begin(), columns.end(), column) == columns.end()) columns.push_back(column);
    }
    return columns;
}

ColumnIndexes columns_except(const Relation& relation, const ColumnIndexes& excluded) {
    ColumnIndexes columns(relation.size());
    std::iota(columns.begin(), columns.end(), size_t{0});
    for (const size_t column : excluded)
        std::erase(columns, column);
    return columns;
}

Result<ScriptValue> frame_drop(Compilation& compilation, const CallArguments& arguments) {
    const auto& frame = std::get<DataFrame>(arguments.self);
    const ColumnIndexes dropped = TRY(distinct_columns(compilation, frame.node->relation, arguments.positional[0]));
    return derive(compilation, frame, projection(frame.node, columns_except(frame.node->relation, dropped)));
}

Result<ScriptValue> frame_head(Compilation& compilation, const CallArguments& arguments) {
    const auto& frame = std::get<DataFrame>(arguments.self);
    const ScriptValue& count = arguments.positional[0];
    const int64_t rows = is_none(count) ? HEAD_ROWS_DEFAULT : TRY(as_integer(count, "the number of rows"));
    if (rows < 0) return make_error(Code::invalid, "the number of rows must not be negative");
    return derive(compilation, frame, {frame.node->relation, {frame.node}, LimitOp{static_cast<uint64_t>(rows)}});
}

Result<ScriptValue> frame_sort(Compilation& compilation, const CallArguments& arguments) {
    const auto& frame = std::get<DataFrame>(arguments.self);
    const ColumnIndexes columns = TRY(column_indexes(compilation, frame.node->relation, arguments.positional[0]));
    const std::span<const ScriptValue> ascending = items_of(arguments.positional[1]);
    if (columns.empty()) return make_error(Code::invalid, "sort needs at least one column");
    if (ascending.size() != 1 && ascending.size() != columns.size())
        return make_error(Code::invalid, "'ascending' must be one value, or one per sort column");
    SortOp sort;
    for (size_t i = 0; i < columns.size(); ++i) {
        const ScriptValue& flag = ascending[i % ascending.size()];
        const Result<int64_t> value = is_none(flag) ? Result<int64_t>(1) : as_integer(flag, "");
        if (!value) return wrong_value("'ascending'", "True or False", flag);
        sort.keys.push_back({.column = columns[i], .descending = *value == 0});
    }
    return derive(compilation, frame, {frame.node->relation, {frame.node}, std::move(sort)}, "sort");
}

Result<ScriptValue> frame_groupby(Compilation& compilation, const CallArguments& arguments) {
    const auto& frame = std::get<DataFrame>(arguments.self);
    TRY(column_indexes(compilation, frame.node->relation, arguments.positional[0]));
    const std::span<const ScriptValue> keys = items_of(arguments.positional[0]);
    return ScriptValue(GroupedFrame{frame, &compilation.lists.emplace_back(ScriptList{{keys.begin(), keys.end()}})});
}

Result<const AggregateFunction*> resolve_aggregate(std::string_view name, const table::Field& field) {
    const AggregateFunction* best = nullptr;
    int best_cost = 0;
    std::vector<std::string_view> known;
    for (const AggregateFunction& function : aggregate_functions()) {
        if (std::find(known.begin(), known.end(), function.name) == known.end()) known.push_back(function.name);
        const std::optional<int> cost =
            function.name == name ? conversion_cost(field.type, function.parameter) : std::nullopt;
        if (!cost || (best != nullptr && *cost >= best_cost)) continue;
        best = &function;
        best_cost = *cost;
    }
    if (best != nullptr) return best;
    if (std::find(known.begin(), known.end(), name) == known.end())
        return unknown_name("aggregate function", name, known);
    return make_error(Code::invalid, "'{}' does not accept the {} column '{}'", name, name_of(field.type), field.name);
}

/// Resolves `('column', px.function)`. If the column needs a conversion, `frame` gets the converted one as its last
/// column.
Result<AggregateOp::Value> aggregate_value(Compilation& compilation, DataFrame& frame, const ScriptValue& pair) {
    const std::span<const ScriptValue> parts = items_of(pair);
    if (parts.size() != 2 || !std::holds_alternative<FunctionName>(parts[1]))
        return make_error(Code::invalid, "an aggregate has the form name=('column', px.sum)");
    const std::string_view name = TRY(as_string(parts[0], "the column of an aggregate"));
    const size_t column = TRY(column_index(frame.node->relation, name));
    const AggregateFunction* function =
        TRY(resolve_aggregate(std::get<FunctionName>(parts[1]).name, frame.node->relation[column]));
    if (function->parameter == frame.node->relation[column].type) return AggregateOp::Value{function, column};
    const Term converted = TRY(convert_term(compilation, column_term(compilation, frame, column), function->parameter));
    const size_t last = frame.node->relation.size();
    frame = TRY(assign_column(compilation, frame, fmt::format("(converted {})", compilation.nodes), converted));
    return AggregateOp::Value{function, last};
}

Result<ScriptValue> frame_agg(Compilation& compilation, const CallArguments& arguments) {
    const auto* grouped = std::get_if<GroupedFrame>(&arguments.self);
    DataFrame frame = grouped != nullptr ? grouped->frame : std::get<DataFrame>(arguments.self);
    AggregateOp aggregate;
    if (grouped != nullptr) aggregate.keys = TRY(distinct_columns(compilation, frame.node->relation, grouped->keys));
    Relation relation = projection(frame.node, aggregate.keys).relation;
    for (const auto& [name, pair] : arguments.keywords) {
        if (find_field(relation, name))
            return make_error(Code::invalid, "agg would produce two columns named '{}'", name);
        const AggregateOp::Value value = TRY(aggregate_value(compilation, frame, pair));
        const table::Semantic input = frame.node->relation[value.column].semantic;
        const SemanticRule rule = value.function->infer_semantic;
        relation.push_back(
            {std::string(name), value.function->result, rule != nullptr ? rule({&input, 1}) : table::Semantic::none});
        aggregate.values.push_back(value);
        if (relation.size() > FRAME_COLUMNS_MAX) break;  // add_node reports it
    }
    if (relation.empty()) return make_error(Code::invalid, "agg needs a groupby column or an aggregate");
    return derive(compilation, frame, {std::move(relation), {frame.node}, std::move(aggregate)}, "agg");
}

Result<JoinOp::Kind> join_kind(const ScriptValue& how) {
    constexpr std::string_view names[] = {"inner", "left", "right", "outer"};  // in the order of JoinOp::Kind
    if (is_none(how)) return JoinOp::Kind::inner;
    const std::string_view name = TRY(as_string(how, "'how'"));
    const auto* found = std::find(std::begin(names), std::end(names), name);
    if (found == std::end(names)) return unknown_name("join type", name, names);
    return static_cast<JoinOp::Kind>(found - std::begin(names));
}

Status check_join_keys(const JoinOp& join, const Relation& left, const Relation& right) {
    if (join.left_keys.size() != join.right_keys.size())
        return make_error(Code::invalid, "left_on and right_on must have the same number of columns");
    for (size_t i = 0; i < join.left_keys.size(); ++i) {
        const table::Field& a = left[join.left_keys[i]];
        const table::Field& b = right[join.right_keys[i]];
        if (a.type != b.type)
            return make_error(Code::invalid, "the join keys '{}' ({}) and '{}' ({}) have different types", a.name,
                              name_of(a.type), b.name, name_of(b.type));
    }
    return {};
}

Result<ScriptValue> frame_merge(Compilation& compilation, const CallArguments& arguments) {
    const std::vector<ScriptValue>& values = arguments.positional;
    const DataFrame right = TRY(as_frame(values[0], "'right'"));
    const DataFrame sides[] = {std::get<DataFrame>(arguments.self), right};
    if (is_none(values[2]) || is_none(values[3])) return make_error(Code::invalid, "merge needs left_on and right_on");
    JoinOp join;
    join.kind = TRY(join_kind(values[1]));
    join.left_keys = TRY(column_indexes(compilation, sides[0].node->relation, values[2]));
    join.right_keys = TRY(column_indexes(compilation, sides[1].node->relation, values[3]));
    TRY(check_join_keys(join, sides[0].node->relation, sides[1].node->relation));
    if (!is_none(values[4]) && items_of(values[4]).size() != 2)
        return make_error(Code::invalid, "'suffixes' must be a list of two strings");

    Relation relation;
    for (size_t side = 0; side < 2; ++side) {
        std::string_view suffix = side == 0 ? "_x" : "_y";
        if (!is_none(values[4])) suffix = TRY(as_string(items_of(values[4])[side], "a suffix"));
        for (size_t column = 0; column < sides[side].node->relation.size(); ++column) {
            table::Field field = sides[side].node->relation[column];
            if (find_field(sides[1 - side].node->relation, field.name)) field.name += suffix;
            TRY(check_name_size(field.name));
            if (find_field(relation, field.name))
                return make_error(Code::invalid, "merge would produce two columns named '{}'; choose other suffixes",
                                  field.name);
            relation.push_back(std::move(field));
            join.outputs.push_back({.input = side, .column = column});
        }
    }
    Node node{std::move(relation), {sides[0].node, sides[1].node}, std::move(join)};
    return ScriptValue(TRY(add_node(compilation, sides, std::move(node), "merge")));
}

/// The columns of `frame` in the order of `relation`.
Result<DataFrame> conform_frame(Compilation& compilation, const DataFrame& frame, const Relation& relation) {
    const Relation& own = frame.node->relation;
    for (const table::Field& field : own) {
        if (!find_field(relation, field.name))
            return make_error(Code::invalid, "append needs the same columns on both sides, but only one has '{}'",
                              field.name);
    }
    ColumnIndexes columns;
    for (const table::Field& field : relation) {
        const std::optional<size_t> column = find_field(own, field.name);
        if (!column)
            return make_error(Code::invalid, "append needs the same columns on both sides, but only one has '{}'",
                              field.name);
        if (own[*column].type != field.type)
            return make_error(Code::invalid, "append needs the same types on both sides, but '{}' is {} and {}",
                              field.name, name_of(field.type), name_of(own[*column].type));
        columns.push_back(*column);
    }
    Node node = projection(frame.node, columns);
    node.relation = relation;
    return add_node(compilation, {&frame, 1}, std::move(node));
}

Result<ScriptValue> frame_append(Compilation& compilation, const CallArguments& arguments) {
    std::vector<DataFrame> frames{std::get<DataFrame>(arguments.self)};
    Node node{frames[0].node->relation, {frames[0].node}, UnionOp{}};
    for (const ScriptValue& item : items_of(arguments.positional[0])) {
        const DataFrame other = TRY(as_frame(item, "the argument of append"));
        frames.push_back(TRY(conform_frame(compilation, other, node.relation)));
        node.inputs.push_back(frames.back().node);
    }
    return ScriptValue(TRY(add_node(compilation, frames, std::move(node))));
}

Result<ScriptValue> frame_stream(Compilation& /*compilation*/, const CallArguments& arguments) {
    DataFrame frame = std::get<DataFrame>(arguments.self);
    frame.streaming = true;
    return ScriptValue(std::move(frame));
}

/// Pixie parses `rolling` but cannot execute it.
Result<ScriptValue> frame_rolling(Compilation& /*compilation*/, const CallArguments& /*arguments*/) {
    return make_error(Code::invalid,
                      "rolling is not supported; group by a column such as px.bin(df.time_, px.seconds(10))");
}

}  // namespace

Result<ScriptValue> read_table(Compilation& compilation, const CallArguments& arguments) {
    const std::vector<ScriptValue>& values = arguments.positional;
    const std::string_view name = TRY(as_string(values[0], "the table name"));
    ScanOp scan;
    std::vector<std::string_view> known;
    const auto sources = compilation.environment.all_tables();
    for (const auto& source : sources) {
        if (source->name() == name) scan.source = source;
        known.push_back(source->name());
    }
    if (!scan.source) return unknown_name("table", name, known);

    const Relation& stored = scan.source->relation();
    ScanRequest& request = scan.request;
    if (!is_none(values[1])) request.columns = TRY(distinct_columns(compilation, stored, values[1]));
    if (request.columns.empty()) request.columns = columns_except(stored, {});
    const int64_t now_ns = compilation.environment.now_ns;
    if (!is_none(values[2])) request.from_ns = TRY(as_time(values[2], "start_time", now_ns));
    if (request.from_ns > now_ns && compilation.context.warnings())
        (void)compilation.context.warnings()->add("start_time is in the future; five minutes ago is '-5m'");
    if (!is_none(values[3])) {
        const int64_t last_ns = TRY(as_time(values[3], "end_time", now_ns));  // inclusive, as in Pixie
        request.to_ns = std::min(last_ns, request.to_ns - 1) + 1;
    }
    const ColumnIndexes selected = request.columns;
    const bool is_filtered = !compilation.deployment_environment.empty();
    if (is_filtered) request.columns = columns_except(stored, {});  // the optimizer prunes the unused ones
    Relation relation;
    for (const size_t column : request.columns)
        relation.push_back(stored[column]);
    const DataFrame all =
        TRY(add_node(compilation, {}, {without_descriptions(std::move(relation)), {}, std::move(scan)}));
    if (!is_filtered) return ScriptValue(all);
    const DataFrame filtered = TRY(filter_by_environment(compilation, all));
    return derive(compilation, filtered, projection(filtered.node, selected));
}

Result<ScriptValue> read_table_function(Compilation& compilation, const TableFunction& function) {
    Node node{without_descriptions(function.relation), {}, TableFunctionOp{&function}};
    return ScriptValue(TRY(add_node(compilation, {}, std::move(node), function.name)));
}

Result<Term> frame_column(Compilation& compilation, const DataFrame& frame, std::string_view name) {
    return column_term(compilation, frame, TRY(column_index(frame.node->relation, name)));
}

Result<ScriptValue> frame_subscript(Compilation& compilation, const DataFrame& frame, const ScriptValue& key) {
    const Relation& relation = frame.node->relation;
    if (list_of(key) != nullptr) {
        const ColumnIndexes columns = TRY(distinct_columns(compilation, relation, key));
        return derive(compilation, frame, projection(frame.node, columns));
    }
    if (const Result<std::string_view> name = as_string(key, ""))
        return ScriptValue(TRY(frame_column(compilation, frame, *name)));
    const auto* term = std::get_if<Term>(&key);
    if (term == nullptr || term->expression->type != table::Type::boolean)
        return wrong_value("the subscript of a DataFrame", "a column name, a list of names or a BOOLEAN condition",
                           key);
    const ExpressionPtr predicate = TRY(bind_term(compilation, *term, frame));
    return derive(compilation, frame, {relation, {frame.node}, FilterOp{predicate}});
}

Result<DataFrame> assign_column(Compilation& compilation,
                                const DataFrame& frame,
                                std::string_view name,
                                const Term& term) {
    TRY(check_name_size(name));
    const ExpressionPtr expression = TRY(bind_term(compilation, term, frame));
    ColumnIndexes replaced;
    if (const auto existing = find_field(frame.node->relation, name)) replaced.push_back(*existing);
    Node node = projection(frame.node, columns_except(frame.node->relation, replaced));
    node.relation.push_back({std::string(name), expression->type, expression->semantic});
    std::get<MapOp>(node.op).columns.push_back(expression);
    return add_node(compilation, {&frame, 1}, std::move(node));
}

Result<DataFrame> compute_columns(Compilation& compilation, const DataFrame& frame, std::span<const Term> terms) {
    Node node = projection(frame.node, {});
    for (const Term& term : terms) {
        const ExpressionPtr expression = TRY(bind_term(compilation, term, frame));
        node.relation.push_back({std::to_string(node.relation.size()), expression->type, expression->semantic});
        std::get<MapOp>(node.op).columns.push_back(expression);
    }
    return add_node(compilation, {&frame, 1}, std::move(node));
}

std::span<const Builtin> methods_of(const ScriptValue& self) {
    static const std::vector<Builtin> methods = {
        {"agg", {}, 0, frame_agg, true},  // these two also follow groupby
        {"rolling", {"window", "on"}, 0, frame_rolling},
        {"append", {"objs"}, 1, frame_append},
        {"drop", {"columns"}, 1, frame_drop},
        {"groupby", {"by"}, 1, frame_groupby},
        {"head", {"n", "_pem_only"}, 0, frame_head},
        {"merge", {"right", "how", "left_on", "right_on", "suffixes"}, 1, frame_merge},
        {"sort", {"by", "ascending"}, 1, frame_sort},
        {"stream", {}, 0, frame_stream},
    };
    if (std::holds_alternative<DataFrame>(self)) return methods;
    return std::span(methods).first(std::holds_alternative<GroupedFrame>(self) ? 2 : 0);
}

Status add_output(Compilation& compilation, const DataFrame& frame, std::string_view name) {
    TRY(check_name_size(name));
    std::vector<PlanOutput>& outputs = compilation.plan.outputs;
    if (outputs.size() == PLAN_OUTPUTS_MAX)
        return make_error(Code::invalid, "the script has more than the limit of {} output tables", PLAN_OUTPUTS_MAX);
    if (frame.node->relation.empty()) return make_error(Code::invalid, "the output table '{}' has no columns", name);
    if (frame.streaming && !frame.blocked_by.empty())
        return make_error(Code::invalid, "stream() cannot be combined with {}", frame.blocked_by);
    std::string unique(name);
    const auto is_taken = [&](const PlanOutput& output) { return output.name == unique; };
    for (size_t number = 1; std::any_of(outputs.begin(), outputs.end(), is_taken); ++number)
        unique = fmt::format("{}_{}", name, number);
    outputs.push_back({std::move(unique), frame.node, frame.streaming});
    return {};
}

}  // namespace belfry::pxl
