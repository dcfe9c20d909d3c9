#pragma once

#include "base/result.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/plan.h"
#include "query/pxl/run_context.h"

#include <span>
#include <unordered_map>
#include <vector>

namespace belfry::pxl {

/// Expressions as a flat list of kernel calls. A subexpression that several of them share is computed once per batch.
///
/// A value that is the same in all rows of a batch counts as a constant. A subexpression of one dictionary column and constants
/// is computed once per used dictionary entry, and expanded to rows only where a result or another call needs that.
class ExpressionProgram {
  public:
    /// The expressions outlive this.
    explicit ExpressionProgram(std::span<const ExpressionPtr> expressions);

    /// One column per expression. The computed columns are added to `charge`. A deferred column is loaded only if it is an
    /// argument of a call.
    [[nodiscard]] Result<table::Batch> evaluate(const table::Batch& input, RunContext& run, MemoryCharge& charge) const;
    [[nodiscard]] bool uses_column(size_t column) const { return column_steps_.contains(column); }

  private:
    struct Step {
        const Expression* expression = nullptr;
        std::vector<size_t> arguments;  // earlier steps
        bool is_argument = false;       // of a later step
    };
    class Evaluation;

    size_t add_step(const Expression& expression, std::unordered_map<const Expression*, size_t>& known);

    std::vector<Step> steps_;
    std::vector<size_t> results_;
    std::unordered_map<size_t, size_t> column_steps_;  // by input column
};

}  // namespace belfry::pxl
