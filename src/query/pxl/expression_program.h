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
class ExpressionProgram {
  public:
    /// The expressions outlive this.
    explicit ExpressionProgram(std::span<const ExpressionPtr> expressions);

    /// One column per expression. The computed columns are added to `charge`.
    [[nodiscard]] Result<table::Batch> evaluate(const table::Batch& input, RunContext& run, MemoryCharge& charge) const;

  private:
    struct Step {
        const Expression* expression = nullptr;
        std::vector<size_t> arguments;  // earlier steps
        bool constant = false;          // one value for all rows
    };

    size_t add_step(const Expression& expression, std::unordered_map<const Expression*, size_t>& known);
    [[nodiscard]] Result<table::ColumnPtr> call(const Step& step,
                                                std::span<const table::ColumnPtr> values,
                                                size_t rows,
                                                RunContext& run) const;

    std::vector<Step> steps_;
    std::vector<size_t> results_;
};

}  // namespace belfry::pxl
