#include "query/pxl/key_index.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/physical_operator.h"

#include <algorithm>

namespace belfry::pxl {
namespace {

class AggregateOperator final : public PhysicalOperator {
  public:
    AggregateOperator(const Node& node, RunContext& context)
        : PhysicalOperator(context),
          op_(std::get<AggregateOp>(node.op)),
          used_columns_(node.inputs[0]->relation.size()),
          groups_(std::make_unique<KeyIndex>(node.inputs[0]->relation, op_.keys, context)),
          charge_(context.query) {
        for (const AggregateOp::Value& value : op_.values)
            accumulators_.push_back(value.function->make());
        for (const size_t key : op_.keys)
            used_columns_[key] = true;
        for (const AggregateOp::Value& value : op_.values)
            used_columns_[value.column] = true;
    }

  private:
    // Ends an output batch early, so that long strings stay far below the capacity of a column.
    static constexpr size_t BATCH_BYTES_MAX = size_t{16} << 20;

    [[nodiscard]] bool accepts_deferred_columns() const override { return true; }
    [[nodiscard]] bool uses_column(size_t column) const override { return used_columns_[column]; }

    Status consume(size_t, const table::Batch& input) override {
        table::Batch batch = input;
        for (size_t column = 0; column < batch.columns.size(); ++column)
            if (used_columns_[column]) batch.columns[column] = TRY(run().deferred.load(input.columns[column]));
        const size_t known_groups = groups_->size();
        const std::span<const uint32_t> groups = TRY(groups_->insert(batch, op_.keys));
        for (size_t index = 0; index < accumulators_.size(); ++index) {
            Accumulator& accumulator = *accumulators_[index];
            const AggregateOp::Value& value = op_.values[index];
            const table::Column& column = *batch.columns[value.column];
            const bool merges = op_.phase == AggregateOp::Phase::merge;
            if (!merges && value.function->result == table::Type::string && column.type == table::Type::string)
                TRY(check_first_values_fit(column, groups, known_groups));
            const size_t before = accumulator.memory_bytes();
            accumulator.resize(groups_->size());
            if (!merges) accumulator.update(column, groups);
            for (size_t row = 0; merges && row < groups.size(); ++row)
                TRY(accumulator.merge(groups[row], column.string_at(row)));
            if (accumulator.memory_bytes() > before) TRY(charge_.add(accumulator.memory_bytes() - before));
        }
        return {};
    }

    /// `any` copies a string for each added group, even if they all are one dictionary entry.
    Status check_first_values_fit(const table::Column& column, std::span<const uint32_t> groups, size_t next_group) {
        uint64_t bytes = 0;
        for (size_t row = 0; row < groups.size() && next_group < groups_->size(); ++row) {
            if (groups[row] != next_group) continue;
            bytes += column.string_at(row).size();
            ++next_group;
        }
        return check_text_fits(run().query, bytes);
    }

    Status finish() override {
        const size_t count = op_.keys.empty() ? 1 : groups_->size();
        for (const auto& accumulator : accumulators_)
            accumulator->resize(count);
        for (size_t first = 0; first < count && !closed();) {
            const table::Batch batch = results(first, std::min(count - first, OPERATOR_BATCH_ROWS));
            TRY(emit(batch));
            first += batch.rows;
        }
        groups_.reset();
        accumulators_.clear();
        return charge_.set(0);
    }

    [[nodiscard]] table::Batch results(size_t first, size_t rows_max) const {
        std::vector<table::Column> values;
        const bool outputs_states = op_.phase == AggregateOp::Phase::partial;
        for (const AggregateOp::Value& value : op_.values)
            values.push_back({.type = outputs_states ? table::Type::string : value.function->result});
        std::string state;
        size_t rows = 0;
        for (size_t text_bytes = 0; rows < rows_max && text_bytes < BATCH_BYTES_MAX; ++rows) {
            text_bytes = 0;
            for (size_t index = 0; index < values.size(); ++index) {
                const auto group = static_cast<uint32_t>(first + rows);
                if (outputs_states) {
                    state.clear();
                    accumulators_[index]->serialize(group, state);
                    values[index].strings.push_back(state);
                } else {
                    accumulators_[index]->finish(group, values[index]);
                }
                text_bytes += values[index].strings.memory_bytes();
            }
        }
        table::Batch batch{.rows = rows, .columns = groups_->key_columns(first, rows)};
        for (table::Column& column : values)
            batch.columns.push_back(std::make_shared<const table::Column>(std::move(column)));
        return batch;
    }

    const AggregateOp& op_;
    std::vector<bool> used_columns_;
    std::unique_ptr<KeyIndex> groups_;
    std::vector<std::unique_ptr<Accumulator>> accumulators_;
    MemoryCharge charge_;
};

}  // namespace

PhysicalOperatorPtr make_aggregate_operator(const Node& node, RunContext& run) {
    return std::make_unique<AggregateOperator>(node, run);
}

}  // namespace belfry::pxl
