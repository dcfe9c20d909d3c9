#pragma once

#include "base/result.h"
#include "query/context.h"
#include "query/pxl/environment.h"
#include "table/column.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace belfry::pxl {

/// An argument of a scalar function: one value per row, or one value for all rows.
struct Argument {
    const table::Column* column = nullptr;
    bool constant = false;

    [[nodiscard]] int64_t integer(size_t row) const { return column->integers[constant ? 0 : row]; }
    [[nodiscard]] double real(size_t row) const { return column->floats[constant ? 0 : row]; }
    [[nodiscard]] std::string_view string(size_t row) const { return column->string_at(constant ? 0 : row); }
    [[nodiscard]] table::Uint128 uint128(size_t row) const { return column->uint128_at(constant ? 0 : row); }
};

struct Call {
    std::span<const Argument> arguments;
    size_t rows = 0;
    const Environment& environment;
    query::Context& context;
};

/// Appends one value per row to `out`, which is empty and has the result type. It may be dictionary-encoded unless all
/// arguments are constant. The result depends only on the arguments and the environment, so a call may be folded, or evaluated
/// once per dictionary entry.
using Kernel = Status (*)(const Call& call, table::Column& out);

/// The semantic type of a result, given those of the arguments.
using SemanticRule = table::Semantic (*)(std::span<const table::Semantic> arguments);

/// The part of `Environment::metadata` that a function reads. It decides where a distributed script calls the function.
enum class Lookup : uint8_t { none, node, process, workload, address, host_name };

/// One overload of a scalar function. Operators are functions too, under Pixie's names: `add`, `equal`, `logicalAnd`.
struct Function {
    std::string_view name;
    std::vector<table::Type> parameters;
    table::Type result = table::Type::int64;
    Kernel kernel = nullptr;
    std::string_view description;
    table::Semantic semantic = table::Semantic::none;
    SemanticRule infer_semantic = nullptr;  // overrides `semantic`
    Lookup lookup = Lookup::none;
};

/// A function that returns a table (UDTF), such as `px.GetSchemas()`.
struct TableFunction {
    std::string_view name;
    std::string_view description;
    table::Relation relation;
    Status (*run)(const Environment& environment, table::BatchBuilder& out) = nullptr;
};

/// Arithmetic, comparison, logic, `select`, `bin`, rounding, mathematics and numeric conversions.
[[nodiscard]] std::vector<Function> operator_functions();
/// The operators, and the string, JSON, time, network, protocol and metadata functions.
[[nodiscard]] std::span<const Function> scalar_functions();
/// The overload with exactly these parameters; null if there is none.
[[nodiscard]] const Function* find_function(std::string_view name, std::span<const table::Type> parameters);
[[nodiscard]] std::span<const TableFunction> table_functions();

}  // namespace belfry::pxl
