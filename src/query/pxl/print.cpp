#include "query/pxl/print.h"

#include "query/literal.h"
#include "query/pxl/plan_edit.h"

#include <unordered_map>

namespace belfry::pxl {
namespace {

/// Prints the operator of a node, for reading or as an unambiguous key.
class OperatorPrinter {
  public:
    OperatorPrinter(const Node& node, bool exact, std::string& out) : node_(node), exact_(exact), out_(out) {}

    void operator()(const ScanOp& scan) {
        out_ += fmt::format("scan {}", scan.source->name());
        for (const size_t column : scan.request.columns)
            word(scan.source->relation()[column].name);
        if (scan.request.from_ns != ScanRequest().from_ns) out_ += fmt::format(" from={}", scan.request.from_ns);
        if (scan.request.to_ns != ScanRequest().to_ns) out_ += fmt::format(" to={}", scan.request.to_ns);
        for (const EqualityHint& hint : scan.request.hints) {
            out_ += fmt::format(" hint:{}=", scan.source->relation()[hint.column].name);
            query::append_quoted(out_, hint.value);
        }
    }

    void operator()(const TableFunctionOp& op) { out_ += op.function->name; }

    void operator()(const MapOp& map) {
        out_ += "map";
        for (size_t i = 0; i < map.columns.size(); ++i) {
            const Expression& value = *map.columns[i];
            word(node_.relation[i].name);
            if (!exact_ && value.kind == Expression::Kind::column && column(0, value.column) == node_.relation[i].name)
                continue;
            out_ += '=';
            expression(value);
        }
    }

    void operator()(const FilterOp& filter) {
        out_ += "filter ";
        expression(*filter.predicate);
    }

    void operator()(const AggregateOp& aggregate) {
        out_ += "aggregate";
        for (const size_t key : aggregate.keys)
            word(column(0, key));
        for (const AggregateOp::Value& value : aggregate.values)
            word(fmt::format("{}({})", value.function->name, column(0, value.column)));
    }

    void operator()(const JoinOp& join) {
        constexpr std::string_view kinds[] = {"inner", "left", "right", "outer"};
        out_ += fmt::format("{} join", kinds[static_cast<size_t>(join.kind)]);
        for (size_t i = 0; i < join.left_keys.size(); ++i)
            word(column(0, join.left_keys[i]) + "=" + column(1, join.right_keys[i]));
        out_ += " ->";
        for (const JoinOp::Output& output : join.outputs)
            word((output.input == 0 ? "left." : "right.") + column(output.input, output.column));
    }

    void operator()(const UnionOp& /*op*/) { out_ += "union"; }

    void operator()(const SortOp& sort) {
        out_ += "sort";
        for (const SortOp::Key& key : sort.keys)
            word((key.descending ? "-" : "") + column(0, key.column));
        if (sort.limit) out_ += fmt::format(" limit={}", *sort.limit);
    }

    void operator()(const LimitOp& limit) { out_ += fmt::format("limit {}", limit.rows); }

  private:
    void word(std::string_view text) { out_.append(" ").append(text); }

    [[nodiscard]] std::string column(size_t input, size_t index) const {
        return exact_ ? fmt::format("${}", index) : node_.inputs[input]->relation[index].name;
    }

    void expression(const Expression& value) {
        if (exact_) out_ += name_of(value.type);
        if (value.kind == Expression::Kind::column) {
            out_ += column(0, value.column);
        } else if (value.kind == Expression::Kind::constant) {
            constant(*value.value);
        } else {
            out_.append(value.function->name).append("(");
            for (size_t i = 0; i < value.arguments.size(); ++i) {
                if (i > 0) out_ += ", ";
                expression(*value.arguments[i]);
            }
            out_ += ')';
        }
    }

    void constant(const table::Column& value) {
        // One constant can be used many times, so the key holds the address of a long one and not its text.
        constexpr size_t long_bytes = 128;
        if (table::is_integer(value.type)) {
            out_ += std::to_string(value.integers[0]);
        } else if (value.type == table::Type::float64) {
            out_ += fmt::format("{}", value.floats[0]);
        } else if (value.type == table::Type::uint128) {
            out_ += to_text(value.uint128_at(0));
        } else if (exact_ && value.string_at(0).size() > long_bytes) {
            out_ += fmt::format("@{}", static_cast<const void*>(&value));
        } else {
            query::append_quoted(out_, value.string_at(0));
        }
    }

    const Node& node_;
    const bool exact_;
    std::string& out_;
};

}  // namespace

std::string print_plan(const Plan& plan) {
    std::string text;
    std::unordered_map<const Node*, size_t> numbers;
    for (const NodePtr& node : topological_order(plan)) {
        numbers.emplace(node.get(), numbers.size() + 1);
        text += fmt::format("#{} = ", numbers.size());
        for (const NodePtr& input : node->inputs)
            text += fmt::format("#{} ", numbers[input.get()]);
        std::visit(OperatorPrinter(*node, false, text), node->op);
        text += '\n';
    }
    for (const PlanOutput& output : plan.outputs)
        text +=
            fmt::format("{} = #{}{}\n", output.name, numbers[output.node.get()], output.streaming ? " streaming" : "");
    return text;
}

std::string node_identity(const Node& node) {
    std::string key;
    for (const NodePtr& input : node.inputs)
        key += fmt::format("{} ", static_cast<const void*>(input.get()));
    for (const table::Field& field : node.relation)
        key += fmt::format("{}:{}:{} ", field.name.size(), field.name, static_cast<int>(field.semantic));
    std::visit(OperatorPrinter(node, true, key), node.op);
    return key;
}

}  // namespace belfry::pxl
