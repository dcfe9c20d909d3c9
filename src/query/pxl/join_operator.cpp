#include "query/pxl/key_index.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/physical_operator.h"
#include "query/pxl/row_buffer.h"

#include <algorithm>
#include <numeric>

namespace belfry::pxl {
namespace {

/// A hash join. The build side is retained. The probe side streams, except for the rows that arrive before the build side
/// ends, as they do when both sides come from one scan that cannot be repeated.
class JoinOperator final : public PhysicalOperator {
  public:
    JoinOperator(const Node& node, size_t build_input, RunContext& context)
        : PhysicalOperator(context),
          op_(std::get<JoinOp>(node.op)),
          build_(side_of(node, build_input)),
          probe_(side_of(node, 1 - build_input)),
          index_(std::make_unique<KeyIndex>(build_.relation, build_.keys, context)),
          build_rows_(std::make_unique<RowBuffer>(build_.relation, context)),
          early_probe_rows_(std::make_unique<RowBuffer>(probe_.relation, context)),
          charge_(context.query) {}

  private:
    struct Side {
        size_t input = 0;
        const table::Relation& relation;
        const std::vector<size_t>& keys;
        bool keeps_unmatched = false;
    };
    /// The build rows of a key are a linked list in arrival order.
    struct Chain {
        uint32_t first = KeyIndex::ABSENT;
        uint32_t last = KeyIndex::ABSENT;
        bool matched = false;
    };

    static Side side_of(const Node& node, size_t input) {
        const auto& op = std::get<JoinOp>(node.op);
        const JoinOp::Kind own = input == 0 ? JoinOp::Kind::left : JoinOp::Kind::right;
        return {input, node.inputs[input]->relation, input == 0 ? op.left_keys : op.right_keys,
                op.kind == own || op.kind == JoinOp::Kind::outer};
    }

    Status consume(size_t input, const table::Batch& batch) override {
        if (input == build_.input) return build(batch);
        return early_probe_rows_ ? early_probe_rows_->append(batch) : probe(batch);
    }

    Status build(const table::Batch& batch) {
        TRY(build_rows_->append(batch));
        const std::span<const uint32_t> keys = TRY(index_->insert(batch, build_.keys));
        chains_.resize(index_->size());
        for (const uint32_t key : keys) {
            const auto row = static_cast<uint32_t>(next_row_.size());
            Chain& chain = chains_[key];
            (chain.first == KeyIndex::ABSENT ? chain.first : next_row_[chain.last]) = row;
            chain.last = row;
            next_row_.push_back(KeyIndex::ABSENT);
        }
        return charge_.set(chains_.capacity() * sizeof(Chain) + next_row_.capacity() * sizeof(uint32_t));
    }

    Status on_input_end(size_t input) override {
        if (input != build_.input) return {};
        if (chains_.empty() && !probe_.keeps_unmatched) close();
        TRY(build_rows_->append(default_row(build_.relation)));
        const std::unique_ptr<RowBuffer> early = std::move(early_probe_rows_);
        for (size_t first = 0; first < early->rows() && !closed(); first += OPERATOR_BATCH_ROWS)
            TRY(probe(slice_rows(early->batch(), first, std::min(OPERATOR_BATCH_ROWS, early->rows() - first))));
        return {};
    }

    Status probe(const table::Batch& batch) {
        const auto default_build_row = static_cast<uint32_t>(next_row_.size());
        const std::span<const uint32_t> keys = TRY(index_->find(batch, probe_.keys));
        for (uint32_t row = 0; row < keys.size() && !closed(); ++row) {
            if (keys[row] != KeyIndex::ABSENT) {
                chains_[keys[row]].matched = true;
                TRY(add_matches(batch, row, chains_[keys[row]]));
            } else if (probe_.keeps_unmatched && add_pair(row, default_build_row)) {
                TRY(flush(batch));
            }
        }
        return flush(batch);
    }

    Status add_matches(const table::Batch& batch, uint32_t probe_row, const Chain& chain) {
        for (uint32_t row = chain.first; row != KeyIndex::ABSENT && !closed(); row = next_row_[row])
            if (add_pair(probe_row, row)) TRY(flush(batch));
        return {};
    }

    /// True when the output batch is full.
    bool add_pair(uint32_t probe_row, uint32_t build_row) {
        probe_selection_.push_back(probe_row);
        build_selection_.push_back(build_row);
        return probe_selection_.size() == OPERATOR_BATCH_ROWS;
    }

    Status flush(const table::Batch& probe_batch) {
        table::Batch out{.rows = probe_selection_.size()};
        MemoryCharge charge(run().query);
        TRY(charge.set(out.rows * op_.outputs.size() * sizeof(int64_t)));
        for (const JoinOp::Output& output : op_.outputs) {
            out.columns.push_back(output.input == build_.input
                                      ? take_rows(build_rows_->batch().columns[output.column], build_selection_)
                                      : take_rows(probe_batch.columns[output.column], probe_selection_));
        }
        probe_selection_.clear();
        build_selection_.clear();
        return emit(out);
    }

    Status finish() override {
        if (build_.keeps_unmatched) {
            const table::Batch defaults = default_row(probe_.relation);
            for (const Chain& chain : chains_)
                if (!chain.matched) TRY(add_matches(defaults, 0, chain));
            TRY(flush(defaults));
        }
        index_.reset();
        build_rows_.reset();
        chains_ = std::vector<Chain>();
        next_row_ = std::vector<uint32_t>();
        return charge_.set(0);
    }

    const JoinOp& op_;
    const Side build_;
    const Side probe_;
    std::unique_ptr<KeyIndex> index_;
    std::unique_ptr<RowBuffer> build_rows_;        // ends with the default row once the build side has ended
    std::unique_ptr<RowBuffer> early_probe_rows_;  // null from then on
    std::vector<Chain> chains_;                    // by key number
    std::vector<uint32_t> next_row_;               // by build row
    std::vector<uint32_t> probe_selection_;
    std::vector<uint32_t> build_selection_;
    MemoryCharge charge_;
};

}  // namespace

PhysicalOperatorPtr make_join_operator(const Node& node, size_t build_input, RunContext& run) {
    return std::make_unique<JoinOperator>(node, build_input, run);
}

}  // namespace belfry::pxl
