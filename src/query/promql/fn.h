#pragma once

#include "query/promql/exec.h"
#include "query/promql/functions.h"

#include <span>

namespace belfry::promql {

using MathFunction = double (*)(double);
using VectorFunction = Result<RowsPtr> (*)(Exec& exec, const Call& node, const Grid& grid);
using ScalarFunction = Result<std::vector<double>> (*)(Exec& exec, const Call& node, const Grid& grid);

/// Null when the function cannot be answered from records.
[[nodiscard]] RecordKernel record_kernel(FunctionId id);
/// How a function is answered from summaries of samples. Those of `record_kernel` also accept downsampled records.
struct SummaryKernel {
    RecordKernel run = nullptr;
    Summary needs = Summary::none;
};
[[nodiscard]] SummaryKernel summary_kernel(FunctionId id);
/// Says that an answer is coarser than asked for.
void note_resolution(Annotations& annotations, int64_t span_ms, model::LabelsView labels, Span at);

/// What runs a function of the table: exactly one of the pointers.
struct Binding {
    FunctionId id;
    MathFunction math = nullptr;
    RangeKernel range = nullptr;
    VectorFunction vector = nullptr;
    ScalarFunction scalar = nullptr;
    bool keeps_name = false;  // range: last_over_time, first_over_time
};

// One family a file.
[[nodiscard]] std::span<const Binding> math_functions();       // fn_math
[[nodiscard]] std::span<const Binding> time_functions();       // fn_time
[[nodiscard]] std::span<const Binding> over_time_functions();  // fn_over_time
[[nodiscard]] std::span<const Binding> rate_functions();       // fn_rate
[[nodiscard]] std::span<const Binding> trend_functions();      // fn_trend
[[nodiscard]] std::span<const Binding> label_functions();      // fn_label
[[nodiscard]] std::span<const Binding> vector_functions();     // fn_vector
[[nodiscard]] std::span<const Binding> histogram_functions();  // fn_histogram
[[nodiscard]] std::span<const Binding> info_functions();       // fn_info

/// The implementation, or null when a function of the table has none (a test forbids it).
[[nodiscard]] const Binding* find_binding(FunctionId id);

/// Both factors of double_exponential_smoothing must be within [0, 1].
[[nodiscard]] Status check_smoothing_factors(std::span<const std::vector<double>> params);

}  // namespace belfry::promql
