#pragma once

#include "query/pxl/aggregate.h"
#include "query/pxl/export_spec.h"
#include "query/pxl/function.h"
#include "query/pxl/source.h"
#include "table/column.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace belfry::pxl {

struct Expression;
using ExpressionPtr = std::shared_ptr<const Expression>;

/// A typed expression over the columns of a node's input. Arguments have exactly the types of the function's parameters.
struct Expression {
    enum class Kind : uint8_t { constant, column, call };

    Kind kind = Kind::constant;
    table::Type type = table::Type::int64;
    table::Semantic semantic = table::Semantic::none;
    table::ColumnPtr value;  // `constant`: one row
    size_t column = 0;
    const Function* function = nullptr;
    std::vector<ExpressionPtr> arguments;
};

struct ScanOp {
    std::shared_ptr<const TableSource> source;
    ScanRequest request;
};

struct TableFunctionOp {
    const TableFunction* function = nullptr;
};

/// One expression per output column.
struct MapOp {
    std::vector<ExpressionPtr> columns;
};

struct FilterOp {
    ExpressionPtr predicate;
};

/// Outputs the keys and then the aggregates. Without keys there is exactly one row, also for an empty input.
struct AggregateOp {
    struct Value {
        const AggregateFunction* function = nullptr;
        size_t column = 0;
    };
    /// A `partial` aggregation outputs serialized states as STRING columns, and a `merge` reads them instead of values.
    enum class Phase : uint8_t { whole, partial, merge };
    std::vector<size_t> keys;
    std::vector<Value> values;
    Phase phase = Phase::whole;
};

/// An equi-join of two inputs; without keys, their cross product. A side without a match has zeros and empty strings.
struct JoinOp {
    enum class Kind : uint8_t { inner, left, right, outer };
    struct Output {
        size_t input = 0;  // 0 is left, 1 is right
        size_t column = 0;
    };
    Kind kind = Kind::inner;
    std::vector<size_t> left_keys;
    std::vector<size_t> right_keys;
    std::vector<Output> outputs;
};

/// The rows of all inputs, which have this node's relation. They are sorted by `time_` if there is such a column.
struct UnionOp {};

/// A stable sort. With a `limit`, only the first rows are kept.
struct SortOp {
    struct Key {
        size_t column = 0;
        bool descending = false;
    };
    std::vector<Key> keys;
    std::optional<uint64_t> limit;
    std::shared_ptr<int64_t> time_floor_ns;  // of the scan that feeds it, if it keeps the newest rows
};

struct LimitOp {
    uint64_t rows = 0;
};

struct Node;
using NodePtr = std::shared_ptr<const Node>;

/// An operator in a directed acyclic graph: several nodes and outputs can share an input. A relation can be empty, when only
/// the number of rows matters.
struct Node {
    table::Relation relation;
    std::vector<NodePtr> inputs;
    std::variant<ScanOp, TableFunctionOp, MapOp, FilterOp, AggregateOp, JoinOp, UnionOp, SortOp, LimitOp> op;
};

struct PlanOutput {
    std::string name;
    NodePtr node;
    bool streaming = false;  // `df.stream()`: only scans, maps, filters, unions and limits lead to it
    std::shared_ptr<const ExportSpec> export_spec = {};  // set by `px.export`
};

struct Plan {
    std::vector<PlanOutput> outputs;
    uint64_t rows_max = 10'000;  // per output that is neither streaming nor exported

    [[nodiscard]] uint64_t rows_max_of(size_t output) const {
        return outputs[output].streaming || outputs[output].export_spec ? UINT64_MAX : rows_max;
    }
};

}  // namespace belfry::pxl
