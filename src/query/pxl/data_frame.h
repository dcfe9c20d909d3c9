#pragma once

#include "query/pxl/script_value.h"

#include <span>
#include <string_view>

namespace belfry::pxl {

// The operations of a DataFrame. Each adds nodes to the plan and leaves its input unchanged.

/// `px.DataFrame(table, select, start_time, end_time)`
[[nodiscard]] Result<ScriptValue> read_table(Compilation& compilation, const CallArguments& arguments);
[[nodiscard]] Result<ScriptValue> read_table_function(Compilation& compilation, const TableFunction& function);

/// `df.name`
[[nodiscard]] Result<Term> frame_column(Compilation& compilation, const DataFrame& frame, std::string_view name);
/// `df[key]`: a column, a projection or a filter.
[[nodiscard]] Result<ScriptValue> frame_subscript(Compilation& compilation,
                                                  const DataFrame& frame,
                                                  const ScriptValue& key);
/// `df.name = term`. The column becomes the last one.
[[nodiscard]] Result<DataFrame> assign_column(Compilation& compilation,
                                              const DataFrame& frame,
                                              std::string_view name,
                                              const Term& term);
/// A frame with one column per term, named by its index.
[[nodiscard]] Result<DataFrame> compute_columns(Compilation& compilation,
                                                const DataFrame& frame,
                                                std::span<const Term> terms);
/// The methods of a DataFrame or of the result of `groupby`.
[[nodiscard]] std::span<const Builtin> methods_of(const ScriptValue& self);

/// Makes the frame a result table. A name that is in use gets a number.
[[nodiscard]] Status add_output(Compilation& compilation, const DataFrame& frame, std::string_view name);

}  // namespace belfry::pxl
