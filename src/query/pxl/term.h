#pragma once

#include "query/pxl/script_value.h"

#include <span>
#include <string_view>
#include <vector>

namespace belfry::pxl {

// Type checking, overload resolution and constant folding of column expressions.

[[nodiscard]] Term constant_term(table::Type type,
                                 const table::Cell& value,
                                 table::Semantic semantic = table::Semantic::none);
[[nodiscard]] Result<Term> string_term(Compilation& compilation, std::string_view text);
[[nodiscard]] Term column_term(Compilation& compilation, const DataFrame& frame, size_t column);
[[nodiscard]] Term with_semantic(Term term, table::Semantic semantic);

[[nodiscard]] bool has_scalar_function(std::string_view name);
/// Calls the overload that needs the cheapest implicit conversions.
[[nodiscard]] Result<Term> call_term(Compilation& compilation, std::string_view function, std::vector<Term> arguments);
/// The arguments have the types of the parameters.
[[nodiscard]] Result<Term> call_term(Compilation& compilation,
                                     const Function& function,
                                     std::span<const Term> arguments);

/// Of an implicit conversion; none if there is no such conversion.
[[nodiscard]] std::optional<int> conversion_cost(table::Type from, table::Type to);
/// Converts to INT64, FLOAT64 or TIME64NS, and keeps the semantic type.
[[nodiscard]] Result<Term> convert_term(Compilation& compilation, const Term& term, table::Type type);
[[nodiscard]] Result<Term> cast_term(Compilation& compilation, const Term& term, const ScriptType& type);

/// The expression over the columns of `frame`, which are matched by name.
[[nodiscard]] Result<ExpressionPtr> bind_term(Compilation& compilation, const Term& term, const DataFrame& frame);

}  // namespace belfry::pxl
