// The base class, and the operators that retain no rows.
#include "query/pxl/physical_operator.h"

#include "query/pxl/expression_program.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/row_filter.h"

#include <algorithm>

namespace belfry::pxl {

void PhysicalOperator::connect(PhysicalOperator& consumer) {
    edges_.push_back({&consumer, consumer.input_count_++});
}

Status PhysicalOperator::push(size_t input, const table::Batch& batch) {
    if (closed_ || batch.rows == 0) return {};
    if (run_.deferred.empty() || accepts_deferred_columns()) return consume(input, batch);
    return consume(input, TRY(run_.deferred.load(batch)));
}

Status PhysicalOperator::end_input(size_t input) {
    TRY(on_input_end(input));
    if (++ended_input_count_ < input_count_) return {};
    TRY(finish());
    for (const Edge& edge : edges_)
        TRY(edge.consumer->end_input(edge.input));
    return {};
}

void PhysicalOperator::update_closed() {
    const auto is_closed = [](const Edge& edge) { return edge.consumer->closed(); };
    if (!edges_.empty() && std::all_of(edges_.begin(), edges_.end(), is_closed)) closed_ = true;
}

bool PhysicalOperator::is_used_by_consumers(size_t column) const {
    return std::any_of(edges_.begin(), edges_.end(),
                       [&](const Edge& edge) { return edge.consumer->uses_column(column); });
}

Status PhysicalOperator::on_input_end(size_t) {
    return {};
}

Status PhysicalOperator::finish() {
    return {};
}

Status PhysicalOperator::emit(const table::Batch& batch) {
    TRY(run_.query.check());
    for (const Edge& edge : edges_)
        TRY(edge.consumer->push(edge.input, batch));
    update_closed();
    return {};
}

namespace {

class PassthroughOperator final : public PhysicalOperator {
  public:
    using PhysicalOperator::PhysicalOperator;

  private:
    [[nodiscard]] bool accepts_deferred_columns() const override { return true; }
    Status consume(size_t, const table::Batch& batch) override { return emit(batch); }
};

class MapOperator final : public PhysicalOperator {
  public:
    MapOperator(const MapOp& op, RunContext& context) : PhysicalOperator(context), program_(op.columns) {}

  private:
    [[nodiscard]] bool accepts_deferred_columns() const override { return true; }
    [[nodiscard]] bool uses_column(size_t column) const override { return program_.uses_column(column); }

    Status consume(size_t, const table::Batch& batch) override {
        MemoryCharge charge(run().query);
        return emit(TRY(program_.evaluate(batch, run(), charge)));
    }

    ExpressionProgram program_;
};

class FilterOperator final : public PhysicalOperator {
  public:
    FilterOperator(const FilterOp& op, RunContext& context)
        : PhysicalOperator(context), program_(std::span(&op.predicate, 1)) {}

  private:
    [[nodiscard]] bool accepts_deferred_columns() const override { return true; }

    Status consume(size_t, const table::Batch& batch) override {
        MemoryCharge charge(run().query);
        const table::ColumnPtr condition = TRY(program_.evaluate(batch, run(), charge)).columns[0];
        if (is_uniform(*condition)) return condition->integers[0] != 0 ? emit(batch) : emit({});
        const size_t rows = filter_.select(condition->integers);
        TRY(charge.set(rows * batch.columns.size() * sizeof(int64_t)));
        table::Batch out{.rows = rows, .columns = std::vector<table::ColumnPtr>(batch.columns.size())};
        for (size_t column = 0; column < out.columns.size(); ++column)
            if (is_used_by_consumers(column)) out.columns[column] = filter_.apply(batch.columns[column]);
        return emit(out);
    }

    ExpressionProgram program_;
    RowFilter filter_;
};

class LimitOperator final : public PhysicalOperator {
  public:
    LimitOperator(uint64_t& rows_left, RunContext& context) : PhysicalOperator(context), rows_left_(rows_left) {
        if (rows_left_ == 0) close();
    }

  private:
    [[nodiscard]] bool accepts_deferred_columns() const override { return true; }

    Status consume(size_t, const table::Batch& batch) override {
        const size_t rows = std::min<uint64_t>(batch.rows, rows_left_);
        rows_left_ -= rows;
        if (rows_left_ == 0) close();
        return emit(slice_rows(batch, 0, rows));
    }

    uint64_t& rows_left_;
};

class OutputOperator final : public PhysicalOperator {
  public:
    OutputOperator(const OutputTarget& target, RunContext& context)
        : PhysicalOperator(context), target_(target), rows_left_(target.rows_max) {}

  private:
    /// Closes at the first row beyond the limit, so closed means truncated.
    Status consume(size_t, const table::Batch& batch) override {
        const size_t rows = std::min<uint64_t>(batch.rows, rows_left_);
        rows_left_ -= rows;
        if (rows < batch.rows) close();
        return rows == 0 ? Status{} : target_.sink.rows(target_.output, slice_rows(batch, 0, rows));
    }
    Status finish() override { return target_.streaming ? Status{} : target_.sink.end(target_.output, closed()); }

    const OutputTarget target_;
    uint64_t rows_left_;
};

}  // namespace

PhysicalOperatorPtr make_passthrough_operator(RunContext& run) {
    return std::make_unique<PassthroughOperator>(run);
}

PhysicalOperatorPtr make_map_operator(const MapOp& op, RunContext& run) {
    return std::make_unique<MapOperator>(op, run);
}

PhysicalOperatorPtr make_filter_operator(const FilterOp& op, RunContext& run) {
    return std::make_unique<FilterOperator>(op, run);
}

PhysicalOperatorPtr make_limit_operator(uint64_t& rows_left, RunContext& run) {
    return std::make_unique<LimitOperator>(rows_left, run);
}

PhysicalOperatorPtr make_output_operator(const OutputTarget& target, RunContext& run) {
    return std::make_unique<OutputOperator>(target, run);
}

}  // namespace belfry::pxl
