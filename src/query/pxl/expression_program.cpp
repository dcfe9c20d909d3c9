#include "query/pxl/expression_program.h"

namespace belfry::pxl {

/// The values of the steps for one batch.
class ExpressionProgram::Evaluation {
  public:
    Evaluation(const table::Batch& input, size_t step_count, RunContext& run, MemoryCharge& charge)
        : input_(input), run_(run), charge_(charge) {
        values_.reserve(step_count);
    }

    Status add(const Step& step) {
        const Expression& expression = *step.expression;
        if (expression.kind == Expression::Kind::constant) {
            values_.push_back({.constant = expression.value});
        } else if (expression.kind == Expression::Kind::call) {
            TRY(add_call(step));
        } else if (step.is_argument) {
            add_rows(TRY(run_.deferred.load(input_.columns[expression.column])));
        } else {
            values_.push_back({.per_row = input_.columns[expression.column]});
        }
        return {};
    }

    Result<table::ColumnPtr> per_row(size_t step) {
        Value& value = values_[step];
        if (value.per_row) return value.per_row;
        TRY(charge_.add(input_.rows * sizeof(int64_t)));
        value.per_row = value.constant ? repeat_first_row(value.constant, input_.rows)
                                       : take_rows(value.per_entry, values_[value.dictionary_step].positions);
        return value.per_row;
    }

  private:
    static constexpr size_t NO_STEP = SIZE_MAX;

    /// At least one of the three forms is set.
    struct Value {
        table::ColumnPtr constant;  // its first row is the value of all rows
        table::ColumnPtr per_row;
        table::ColumnPtr per_entry;        // one row per used entry of the column of `dictionary_step`
        size_t dictionary_step = NO_STEP;  // the only dictionary column that it depends on, possibly itself
        std::vector<uint32_t> positions;   // of a dictionary column: the index in `per_entry` of each row
    };

    void add_rows(table::ColumnPtr column) {
        Value value;
        if (is_uniform(*column))
            value.constant = column;
        else if (column->dictionary)
            value.dictionary_step = values_.size();
        value.per_row = std::move(column);
        values_.push_back(std::move(value));
    }

    Status add_call(const Step& step) {
        bool all_constant = true;
        size_t dictionary_step = NO_STEP;
        for (const size_t index : step.arguments) {
            const Value& argument = values_[index];
            if (argument.constant) continue;
            if (all_constant) dictionary_step = argument.dictionary_step;
            if (dictionary_step != argument.dictionary_step) dictionary_step = NO_STEP;
            all_constant = false;
        }
        if (all_constant) {
            table::ColumnPtr result = TRY(call(step, &Value::constant, 1));
            values_.push_back({.constant = std::move(result)});
            return {};
        }
        if (dictionary_step != NO_STEP) return add_call_per_entry(step, dictionary_step);
        for (const size_t index : step.arguments)
            if (!values_[index].constant) TRY(per_row(index));
        add_rows(TRY(call(step, &Value::per_row, input_.rows)));
        return {};
    }

    Status add_call_per_entry(const Step& step, size_t dictionary_step) {
        Value& encoded = values_[dictionary_step];
        if (!encoded.per_entry) {
            const table::Column& column = *encoded.per_row;
            TRY(charge_.add(input_.rows * sizeof(int64_t)));
            run_.used_entries.find(column);
            encoded.per_entry = std::make_shared<const table::Column>(table::Column{
                .type = column.type, .dictionary = column.dictionary, .codes = run_.used_entries.codes()});
            encoded.positions.assign(run_.used_entries.positions().begin(), run_.used_entries.positions().end());
        }
        table::ColumnPtr result = TRY(call(step, &Value::per_entry, encoded.per_entry->size()));
        if (is_uniform(*result))
            values_.push_back({.constant = std::move(result)});
        else
            values_.push_back({.per_entry = std::move(result), .dictionary_step = dictionary_step});
        return {};
    }

    /// Runs a kernel on the given form of the arguments that are not constant.
    Result<table::ColumnPtr> call(const Step& step, table::ColumnPtr Value::*form, size_t rows) {
        arguments_.clear();
        for (const size_t index : step.arguments) {
            const Value& value = values_[index];
            arguments_.push_back(
                {value.constant ? value.constant.get() : (value.*form).get(), value.constant != nullptr});
        }
        const Function& function = *step.expression->function;
        auto out = std::make_shared<table::Column>();
        out->type = function.result;
        TRY(function.kernel({arguments_, rows, run_.environment, run_.query}, *out));
        INVARIANT(out->size() == rows, "a kernel returns one value per row");
        TRY(charge_.add(out->memory_bytes()));
        return table::ColumnPtr(std::move(out));
    }

    const table::Batch& input_;
    RunContext& run_;
    MemoryCharge& charge_;
    std::vector<Value> values_;  // by step
    std::vector<Argument> arguments_;
};

ExpressionProgram::ExpressionProgram(std::span<const ExpressionPtr> expressions) {
    std::unordered_map<const Expression*, size_t> known;
    for (const ExpressionPtr& expression : expressions)
        results_.push_back(add_step(*expression, known));
}

size_t ExpressionProgram::add_step(const Expression& expression, std::unordered_map<const Expression*, size_t>& known) {
    if (const auto found = known.find(&expression); found != known.end()) return found->second;
    if (expression.kind == Expression::Kind::column) {
        const auto [column, added] = column_steps_.try_emplace(expression.column, steps_.size());
        if (!added) return column->second;
    }
    Step step{.expression = &expression};
    for (const ExpressionPtr& argument : expression.arguments) {
        step.arguments.push_back(add_step(*argument, known));
        steps_[step.arguments.back()].is_argument = true;
    }
    steps_.push_back(std::move(step));
    return known[&expression] = steps_.size() - 1;
}

Result<table::Batch> ExpressionProgram::evaluate(const table::Batch& input,
                                                 RunContext& run,
                                                 MemoryCharge& charge) const {
    Evaluation evaluation(input, steps_.size(), run, charge);
    for (const Step& step : steps_)
        TRY(evaluation.add(step));
    table::Batch out{.rows = input.rows};
    out.columns.reserve(results_.size());
    for (const size_t step : results_)
        out.columns.push_back(TRY(evaluation.per_row(step)));
    return out;
}

}  // namespace belfry::pxl
