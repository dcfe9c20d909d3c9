#include "query/pxl/plan_codec.h"

#include "query/pxl/batch_codec.h"
#include "query/pxl/modules.h"
#include "query/pxl/plan_edit.h"
#include "query/pxl/row_pushdown.h"
#include "query/pxl/script_limits.h"

#include <algorithm>
#include <map>
#include <unordered_map>

namespace belfry::pxl {
namespace {

using table::Type;

enum class WireOp : uint8_t { scan, map, filter, partial_aggregate, append, top, limit, end };

// Splitting adds operators and nests expressions, so these exceed the compiler's limits.
constexpr size_t WIRE_NODES_MAX = 8 * PLAN_NODES_MAX;
constexpr size_t WIRE_NESTING_MAX = 2 * SCRIPT_NESTING_MAX;
constexpr size_t WIRE_COLUMNS_MAX = 8 * FRAME_COLUMNS_MAX;
constexpr size_t WIRE_PLAN_DEPTH_MAX = 2 * PLAN_DEPTH_MAX;

class FragmentEncoder {
  public:
    std::string encode(std::span<const Fragment> fragments) && {
        Plan plan;
        for (const Fragment& fragment : fragments)
            plan.outputs.push_back({.node = fragment.node});
        const std::vector<NodePtr> order = topological_order(plan);
        put_varint(out_, order.size());
        for (const NodePtr& node : order) {
            put_varint(out_, node->inputs.size());
            for (const NodePtr& input : node->inputs)
                put_varint(out_, indexes_.at(input.get()));
            std::visit([&](const auto& op) { write(op, *node); }, node->op);
            indexes_.emplace(node.get(), indexes_.size());
        }
        put_varint(out_, fragments.size());
        for (const Fragment& fragment : fragments) {
            put_varint(out_, indexes_.at(fragment.node.get()));
            put_varint(out_, fragment.streaming ? 1 : 0);
        }
        return std::move(out_);
    }

  private:
    template <typename Enum>
    void put_enum(Enum value) {
        put_varint(out_, static_cast<uint64_t>(value));
    }

    void put_floor(const void* floor) {
        put_varint(out_, floor == nullptr ? 0 : floors_.try_emplace(floor, floors_.size() + 1).first->second);
    }

    void put_expression(const Expression& expression) {
        put_enum(expression.kind);
        if (expression.kind == Expression::Kind::column) {
            put_varint(out_, expression.column);
            return;
        }
        put_enum(expression.type);
        if (expression.kind == Expression::Kind::constant) {
            encode_column(*expression.value, scratch_, out_);
            return;
        }
        put_sized(out_, expression.function->name);
        put_varint(out_, expression.arguments.size());
        for (const ExpressionPtr& argument : expression.arguments)
            put_expression(*argument);
    }

    void write(const ScanOp& scan, const Node& /*node*/) {
        const table::Relation& fields = scan.source->relation();
        put_enum(WireOp::scan);
        put_sized(out_, scan.source->name());
        put_varint(out_, scan.request.columns.size());
        for (const size_t column : scan.request.columns) {
            put_sized(out_, fields[column].name);
            put_enum(fields[column].type);
        }
        put_zigzag(out_, scan.request.from_ns);
        put_zigzag(out_, scan.request.to_ns);
        put_varint(out_, scan.request.hints.size());
        for (const EqualityHint& hint : scan.request.hints) {
            put_sized(out_, fields[hint.column].name);
            put_sized(out_, hint.value);
        }
        put_floor(scan.request.time_floor_ns.get());
    }

    void write(const MapOp& map, const Node& /*node*/) {
        put_enum(WireOp::map);
        put_varint(out_, map.columns.size());
        for (const ExpressionPtr& column : map.columns)
            put_expression(*column);
    }

    void write(const FilterOp& filter, const Node& /*node*/) {
        put_enum(WireOp::filter);
        put_expression(*filter.predicate);
    }

    void write(const AggregateOp& aggregate, const Node& /*node*/) {
        put_enum(WireOp::partial_aggregate);
        put_varint(out_, aggregate.keys.size());
        for (const size_t key : aggregate.keys)
            put_varint(out_, key);
        put_varint(out_, aggregate.values.size());
        for (const AggregateOp::Value& value : aggregate.values) {
            put_sized(out_, value.function->name);
            put_varint(out_, value.column);
        }
    }

    void write(const UnionOp& /*op*/, const Node& node) {
        put_enum(WireOp::append);
        put_varint(out_, table::find_field(node.relation, "time_").value_or(node.relation.size()));
    }

    void write(const SortOp& sort, const Node& /*node*/) {
        put_enum(WireOp::top);
        put_varint(out_, sort.keys.size());
        for (const SortOp::Key& key : sort.keys) {
            put_varint(out_, key.column);
            put_varint(out_, key.descending ? 1 : 0);
        }
        put_varint(out_, sort.limit.value_or(UINT64_MAX));
        put_floor(sort.time_floor_ns.get());
    }

    void write(const LimitOp& limit, const Node& /*node*/) {
        put_enum(WireOp::limit);
        put_varint(out_, limit.rows);
    }

    template <typename Op>
    static void write(const Op& /*op*/, const Node& /*node*/) {
        INVARIANT(false, "joins and table functions stay on the merging node");
    }

    std::string out_;
    std::unordered_map<const Node*, size_t> indexes_;
    std::unordered_map<const void*, size_t> floors_;
    UsedEntries scratch_;
};

Error unsupported(std::string_view what, std::string_view name) {
    return make_error(Code::invalid, "its version does not support the {} '{:.100}'", what, name);
}

class FragmentDecoder {
  public:
    FragmentDecoder(std::string_view bytes, const FindSource& find) : in_(bytes), find_(find) {}

    Result<std::vector<Fragment>> decode() {
        for (size_t left = TRY(in_.index(WIRE_NODES_MAX)); left > 0; --left) {
            Node node;
            size_t depth = 1;
            for (size_t inputs = TRY(in_.count()); inputs > 0; --inputs) {
                const size_t input = TRY(in_.index(nodes_.size()));
                node.inputs.push_back(nodes_[input]);
                depth = std::max(depth, depths_[input] + 1);
            }
            if (depth > WIRE_PLAN_DEPTH_MAX) return make_error(Code::invalid, "the script chains too many operations");
            TRY(read_op(node));
            nodes_.push_back(std::make_shared<Node>(std::move(node)));
            depths_.push_back(depth);
        }
        std::vector<Fragment> out;
        for (size_t left = TRY(in_.count()); left > 0; --left) {
            Fragment& fragment = out.emplace_back();
            fragment.node = nodes_[TRY(in_.index(nodes_.size()))];
            fragment.streaming = TRY(in_.flag());
        }
        if (!in_.done()) return WireFields::malformed();
        return out;
    }

  private:
    Status read_op(Node& node) {
        const uint64_t number = TRY(in_.number());
        if (number >= static_cast<uint64_t>(WireOp::end)) return unsupported("operator", std::to_string(number));
        const auto op = static_cast<WireOp>(number);
        if (op == WireOp::scan) return node.inputs.empty() ? read_scan(node) : WireFields::malformed();
        if (node.inputs.empty() || (op != WireOp::append && node.inputs.size() > 1)) return WireFields::malformed();
        node.relation = node.inputs[0]->relation;
        if (op == WireOp::map) return read_map(node);
        if (op == WireOp::filter) return read_filter(node);
        if (op == WireOp::partial_aggregate) return read_aggregate(node);
        if (op == WireOp::append) return read_union(node);
        if (op == WireOp::top) return read_sort(node);
        const uint64_t rows = TRY(in_.number());
        node.op = LimitOp{rows};
        return {};
    }

    Result<std::shared_ptr<int64_t>> read_floor() {
        const uint64_t id = TRY(in_.number());
        if (id == 0) return std::shared_ptr<int64_t>();
        return floors_.try_emplace(id, std::make_shared<int64_t>(INT64_MIN)).first->second;
    }

    Status read_scan(Node& node) {
        const std::string_view table_name = TRY(in_.text());
        ScanOp scan{.source = find_(table_name)};
        if (!scan.source) return unsupported("table", table_name);
        const table::Relation& fields = scan.source->relation();
        for (size_t left = TRY(in_.index(WIRE_COLUMNS_MAX)); left > 0; --left) {
            const std::string_view name = TRY(in_.text());
            const Type type = TRY(in_.type());
            const std::optional<size_t> column = table::find_field(fields, name);
            if (!column || fields[*column].type != type) return unsupported("column", name);
            scan.request.columns.push_back(*column);
            node.relation.push_back({.type = type});
        }
        scan.request.from_ns = TRY(in_.signed_number());
        scan.request.to_ns = TRY(in_.signed_number());
        for (size_t left = TRY(in_.count()); left > 0; --left) {
            const std::optional<size_t> column = table::find_field(fields, TRY(in_.text()));
            const std::string_view value = TRY(in_.text());
            if (column && fields[*column].type == Type::string)
                scan.request.hints.push_back({*column, std::string(value)});
        }
        scan.request.time_floor_ns = TRY(read_floor());
        node.op = std::move(scan);
        return {};
    }

    Result<ExpressionPtr> read_expression(const table::Relation& input, size_t depth) {
        if (depth > WIRE_NESTING_MAX) return WireFields::malformed();
        auto out = std::make_shared<Expression>();
        out->kind = static_cast<Expression::Kind>(TRY(in_.index(static_cast<size_t>(Expression::Kind::call) + 1)));
        if (out->kind == Expression::Kind::column) return column_expression(input, TRY(in_.index(input.size())));
        out->type = TRY(in_.type());
        if (out->kind == Expression::Kind::constant) {
            out->value = TRY(decode_column(in_, out->type, 1));
            if (out->value->dictionary) return WireFields::malformed();
            return ExpressionPtr(std::move(out));
        }
        const std::string_view name = TRY(in_.text());
        std::vector<Type> types;
        for (size_t left = TRY(in_.count()); left > 0; --left) {
            out->arguments.push_back(TRY(read_expression(input, depth + 1)));
            types.push_back(out->arguments.back()->type);
        }
        out->function = name == "script_reference" ? find_script_reference(types) : find_function(name, types);
        if (out->function == nullptr || out->function->result != out->type) return unsupported("function", name);
        return ExpressionPtr(std::move(out));
    }

    Status read_map(Node& node) {
        std::vector<ExpressionPtr> columns;
        for (size_t left = TRY(in_.index(WIRE_COLUMNS_MAX)); left > 0; --left)
            columns.push_back(TRY(read_expression(node.relation, 1)));
        node = *unnamed_map(node.inputs[0], std::move(columns));
        return {};
    }

    Status read_filter(Node& node) {
        ExpressionPtr predicate = TRY(read_expression(node.relation, 1));
        if (!table::is_integer(predicate->type)) return WireFields::malformed();
        node.op = FilterOp{std::move(predicate)};
        return {};
    }

    Status read_aggregate(Node& node) {
        const table::Relation input = std::exchange(node.relation, {});
        AggregateOp aggregate{.phase = AggregateOp::Phase::partial};
        for (size_t left = TRY(in_.index(WIRE_COLUMNS_MAX)); left > 0; --left) {
            aggregate.keys.push_back(TRY(in_.index(input.size())));
            node.relation.push_back(input[aggregate.keys.back()]);
        }
        const std::span<const AggregateFunction> all = aggregate_functions();
        for (size_t left = TRY(in_.index(WIRE_COLUMNS_MAX)); left > 0; --left) {
            const std::string_view name = TRY(in_.text());
            const size_t column = TRY(in_.index(input.size()));
            const auto function = std::find_if(all.begin(), all.end(), [&](const AggregateFunction& candidate) {
                return candidate.name == name && candidate.parameter == input[column].type;
            });
            if (function == all.end()) return unsupported("aggregate", name);
            aggregate.values.push_back({&*function, column});
            node.relation.push_back({.type = Type::string});
        }
        node.op = std::move(aggregate);
        return {};
    }

    Status read_union(Node& node) {
        const auto same_type = [](const table::Field& a, const table::Field& b) { return a.type == b.type; };
        for (const NodePtr& input : node.inputs)
            if (!std::equal(input->relation.begin(), input->relation.end(), node.relation.begin(), node.relation.end(),
                            same_type))
                return WireFields::malformed();
        const size_t time = TRY(in_.index(node.relation.size() + 1));
        for (size_t column = 0; column < node.relation.size(); ++column)
            node.relation[column].name = column == time ? "time_" : "";
        node.op = UnionOp{};
        return {};
    }

    Status read_sort(Node& node) {
        SortOp sort;
        for (size_t left = TRY(in_.index(WIRE_COLUMNS_MAX)); left > 0; --left) {
            SortOp::Key& key = sort.keys.emplace_back();
            key.column = TRY(in_.index(node.relation.size()));
            key.descending = TRY(in_.flag());
        }
        sort.limit = TRY(in_.number());
        sort.time_floor_ns = TRY(read_floor());
        if (sort.time_floor_ns && (sort.keys.empty() || !table::is_integer(node.relation[sort.keys[0].column].type)))
            return WireFields::malformed();
        node.op = std::move(sort);
        return {};
    }

    WireFields in_;
    const FindSource& find_;  // outlives this
    std::vector<NodePtr> nodes_;
    std::vector<size_t> depths_;  // parallel to `nodes_`
    std::map<uint64_t, std::shared_ptr<int64_t>> floors_;
};

}  // namespace

std::string encode_fragments(std::span<const Fragment> fragments) {
    return FragmentEncoder().encode(fragments);
}

Result<std::vector<Fragment>> decode_fragments(std::string_view bytes, const FindSource& find) {
    return FragmentDecoder(bytes, find).decode();
}

}  // namespace belfry::pxl
