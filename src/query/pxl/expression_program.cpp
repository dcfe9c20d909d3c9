#include "query/pxl/expression_program.h"

#include <algorithm>

namespace belfry::pxl {
namespace {

/// The dictionary-encoded column that all arguments but the constants are, or null.
const table::Column* sole_dictionary_column(std::span<const Argument> arguments) {
    const table::Column* sole = nullptr;
    for (const Argument& argument : arguments) {
        if (argument.constant) continue;
        if (!argument.column->dictionary || (sole != nullptr && sole != argument.column)) return nullptr;
        sole = argument.column;
    }
    return sole;
}

Result<table::ColumnPtr> run_kernel(const Function& function, const Call& call) {
    auto out = std::make_shared<table::Column>();
    out->type = function.result;
    TRY(function.kernel(call, *out));
    INVARIANT(out->size() == call.rows, "a kernel returns one value per row");
    return table::ColumnPtr(std::move(out));
}

}  // namespace

ExpressionProgram::ExpressionProgram(std::span<const ExpressionPtr> expressions) {
    std::unordered_map<const Expression*, size_t> known;
    for (const ExpressionPtr& expression : expressions)
        results_.push_back(add_step(*expression, known));
}

size_t ExpressionProgram::add_step(const Expression& expression, std::unordered_map<const Expression*, size_t>& known) {
    if (const auto found = known.find(&expression); found != known.end()) return found->second;
    Step step{.expression = &expression, .constant = expression.kind != Expression::Kind::column};
    for (const ExpressionPtr& argument : expression.arguments) {
        step.arguments.push_back(add_step(*argument, known));
        step.constant = step.constant && steps_[step.arguments.back()].constant;
    }
    steps_.push_back(std::move(step));
    return known[&expression] = steps_.size() - 1;
}

Result<table::ColumnPtr> ExpressionProgram::call(const Step& step,
                                                 std::span<const table::ColumnPtr> values,
                                                 size_t rows,
                                                 RunContext& run) const {
    const Function& function = *step.expression->function;
    std::vector<Argument> arguments;
    arguments.reserve(step.arguments.size());
    for (const size_t index : step.arguments)
        arguments.push_back({values[index].get(), steps_[index].constant});
    const table::Column* encoded = sole_dictionary_column(arguments);
    if (encoded == nullptr)
        return run_kernel(function, {arguments, step.constant ? 1 : rows, run.environment, run.query});

    run.used_entries.find(*encoded);
    const table::Column entries{
        .type = encoded->type, .dictionary = encoded->dictionary, .codes = run.used_entries.codes()};
    for (Argument& argument : arguments)
        if (!argument.constant) argument.column = &entries;
    const auto per_entry = TRY(run_kernel(function, {arguments, entries.size(), run.environment, run.query}));
    return take_rows(per_entry, run.used_entries.positions());
}

Result<table::Batch> ExpressionProgram::evaluate(const table::Batch& input,
                                                 RunContext& run,
                                                 MemoryCharge& charge) const {
    std::vector<table::ColumnPtr> values;
    values.reserve(steps_.size());
    for (const Step& step : steps_) {
        const Expression& expression = *step.expression;
        if (expression.kind == Expression::Kind::call) {
            auto value = TRY(call(step, values, input.rows, run));
            TRY(charge.add(value->memory_bytes()));
            values.push_back(std::move(value));
        } else {
            values.push_back(step.constant ? expression.value : input.columns[expression.column]);
        }
    }
    table::Batch out{.rows = input.rows};
    out.columns.reserve(results_.size());
    for (const size_t index : results_) {
        if (steps_[index].constant) {
            TRY(charge.add(input.rows * sizeof(int64_t)));
            out.columns.push_back(take_rows(values[index], std::vector<uint32_t>(input.rows)));
        } else {
            out.columns.push_back(values[index]);
        }
    }
    return out;
}

}  // namespace belfry::pxl
