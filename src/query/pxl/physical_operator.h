#pragma once

#include "base/result.h"
#include "query/pxl/executor.h"
#include "query/pxl/plan.h"
#include "query/pxl/run_context.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace belfry::pxl {

/// The rows per batch that joins, sorts and aggregations produce: a few columns of this length fit in the L2 cache.
inline constexpr size_t OPERATOR_BATCH_ROWS = 4096;
inline constexpr uint64_t ALL_ROWS = UINT64_MAX;

/// A running node of a plan. Its inputs push batches into it, and it pushes its results into all of its consumers.
/// One thread.
class PhysicalOperator {
  public:
    explicit PhysicalOperator(RunContext& run) : run_(run) {}
    virtual ~PhysicalOperator() = default;

    /// Makes this the next input of `consumer`, which outlives the run.
    void connect(PhysicalOperator& consumer);
    /// Does nothing if the batch is empty or the operator is closed.
    [[nodiscard]] Status push(size_t input, const table::Batch& batch);
    /// Called once for each input, or once for a source, also when the operator is closed.
    [[nodiscard]] Status end_input(size_t input);
    /// No further row can affect a result.
    [[nodiscard]] bool closed() const { return closed_; }
    /// Closes this operator if all of its consumers are closed.
    void update_closed();

  protected:
    [[nodiscard]] virtual Status consume(size_t input, const table::Batch& batch) = 0;
    /// If true, `consume` gets deferred columns as placeholders, and loads those whose values it reads or retains.
    [[nodiscard]] virtual bool accepts_deferred_columns() const { return false; }
    /// A column that is not used can be null in the input. An operator that leaves any unused accepts deferred columns.
    [[nodiscard]] virtual bool uses_column(size_t /*column*/) const { return true; }
    [[nodiscard]] virtual Status on_input_end(size_t input);
    /// After the end of all inputs: emits the remaining rows and frees what was retained.
    [[nodiscard]] virtual Status finish();

    [[nodiscard]] Status emit(const table::Batch& batch);
    [[nodiscard]] bool is_used_by_consumers(size_t column) const;
    void close() { closed_ = true; }
    [[nodiscard]] RunContext& run() const { return run_; }

  private:
    struct Edge {
        PhysicalOperator* consumer = nullptr;
        size_t input = 0;
    };

    RunContext& run_;
    std::vector<Edge> edges_;
    size_t input_count_ = 0;
    size_t ended_input_count_ = 0;
    bool closed_ = false;
};

using PhysicalOperatorPtr = std::unique_ptr<PhysicalOperator>;

// Arguments that are passed by reference outlive the operator.

/// Passes rows on unchanged, which is all that a source or an unordered union needs.
[[nodiscard]] PhysicalOperatorPtr make_passthrough_operator(RunContext& run);
[[nodiscard]] PhysicalOperatorPtr make_map_operator(const MapOp& op, RunContext& run);
[[nodiscard]] PhysicalOperatorPtr make_filter_operator(const FilterOp& op, RunContext& run);
/// Counts `rows_left` down, so that a stream can keep it between runs.
[[nodiscard]] PhysicalOperatorPtr make_limit_operator(uint64_t& rows_left, RunContext& run);
[[nodiscard]] PhysicalOperatorPtr make_aggregate_operator(const Node& node, RunContext& run);
/// Builds the hash table from input `build_input`. The result has the order of the other input.
[[nodiscard]] PhysicalOperatorPtr make_join_operator(const Node& node, size_t build_input, RunContext& run);
/// Sorts the rows of all inputs. Among equal rows, the earlier arrival comes first.
[[nodiscard]] PhysicalOperatorPtr make_sort_operator(const table::Relation& relation, SortOp op, RunContext& run);

struct OutputTarget {
    ResultSink& sink;
    size_t output = 0;
    uint64_t rows_max = ALL_ROWS;
    bool streaming = false;  // the end of the input does not end the output
};
[[nodiscard]] PhysicalOperatorPtr make_output_operator(const OutputTarget& target, RunContext& run);

}  // namespace belfry::pxl
