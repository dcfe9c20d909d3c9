#include "query/promql/fn.h"
#include "query/vector/quantile.h"

namespace belfry::promql {
namespace {

Result<RowsPtr> call_range(Exec& exec, const Call& node, const Binding& binding, const Grid& grid) {
    const SummaryKernel records = summary_kernel(binding.id);
    RangeRowsPtr windows;
    std::vector<std::vector<double>> params;
    Span at;
    for (const ExprPtr& arg : node.args) {
        if (arg->type == ValueType::scalar) {
            params.push_back(TRY(exec.scalar(*arg, grid)));
            if (node.function->id == FunctionId::quantile_over_time)
                query::warn_bad_quantiles(exec.annotations(), params.back(), arg->at);
            continue;
        }
        at = arg->at;
        windows = TRY(exec.range(*arg, grid, record_kernel(binding.id) != nullptr, records.needs));
    }
    if (node.function->id == FunctionId::double_exponential_smoothing) TRY(check_smoothing_factors(params));
    return query::over_windows({.run = binding.range, .run_on_records = records.run, .keeps_name = binding.keeps_name},
                               std::move(windows), std::move(params), at);
}

std::array<const Binding*, FUNCTION_COUNT> all_bindings() {
    std::array<const Binding*, FUNCTION_COUNT> out{};
    for (const std::span<const Binding> family :
         {math_functions(), time_functions(), over_time_functions(), rate_functions(), trend_functions(),
          label_functions(), vector_functions(), histogram_functions(), info_functions()})
        for (const Binding& binding : family)
            out[static_cast<size_t>(binding.id)] = &binding;
    return out;
}

}  // namespace

const Binding* find_binding(FunctionId id) {
    static const std::array<const Binding*, FUNCTION_COUNT> ALL = all_bindings();
    return ALL[static_cast<size_t>(id)];
}

Status check_smoothing_factors(std::span<const std::vector<double>> params) {
    static constexpr std::string_view NAMES[] = {"smoothing", "trend"};
    for (size_t p = 0; p < 2; p++)
        for (const double factor : params[p])
            if (!(factor >= 0 && factor <= 1))
                return make_error(Code::internal, "invalid {} factor. Expected: 0 <= factor <= 1, got: {}", NAMES[p],
                                  factor);
    return {};
}

Result<RowsPtr> eval_call(Exec& exec, const Call& node, const Grid& grid) {
    const Binding* binding = find_binding(node.function->id);
    if (binding == nullptr) return make_error(Code::internal, "function {} is not implemented", node.function->name);
    if (binding->vector) return binding->vector(exec, node, grid);
    if (binding->range) return call_range(exec, node, *binding, grid);
    if (binding->math)
        return map_rows(TRY(exec.vector(*node.args[0], grid)), true,
                        [f = binding->math](double v, size_t) { return f(v); });
    return make_error(Code::internal, "function {} does not return a vector", node.function->name);
}

Result<std::vector<double>> eval_scalar_call(Exec& exec, const Call& node, const Grid& grid) {
    const Binding* binding = find_binding(node.function->id);
    if (binding == nullptr || !binding->scalar)
        return make_error(Code::internal, "function {} does not return a scalar", node.function->name);
    return binding->scalar(exec, node, grid);
}

}  // namespace belfry::promql
