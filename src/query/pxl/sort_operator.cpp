#include "query/periodic_check.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/physical_operator.h"
#include "query/pxl/row_buffer.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace belfry::pxl {
namespace {

template <typename T>
int compare_sort_values(const T& a, const T& b) {
    return static_cast<int>(b < a) - static_cast<int>(a < b);
}

/// NaN comes last in both directions, as in pandas.
int compare_sort_cells(const table::Column& a, size_t a_row, const table::Column& b, size_t b_row, bool descending) {
    if (table::is_integer(a.type)) return compare_sort_values(a.integers[a_row], b.integers[b_row]);
    if (a.type == table::Type::string) return a.string_at(a_row).compare(b.string_at(b_row));
    if (a.type == table::Type::uint128) return compare_sort_values(a.uint128_at(a_row), b.uint128_at(b_row));
    const double x = a.floats[a_row];
    const double y = b.floats[b_row];
    if (std::isnan(x) || std::isnan(y))
        return compare_sort_values(std::isnan(x) != descending, std::isnan(y) != descending);
    return compare_sort_values(x, y);
}

/// With a limit, the buffer is periodically cut down to the best rows, and the last of them rejects later rows on arrival.
class SortOperator final : public PhysicalOperator {
  public:
    SortOperator(const table::Relation& relation, SortOp op, RunContext& context)
        : PhysicalOperator(context),
          relation_(relation),
          keys_(std::move(op.keys)),
          limit_(op.limit.value_or(ALL_ROWS)),
          time_floor_ns_(std::move(op.time_floor_ns)),
          buffer_(std::make_unique<RowBuffer>(relation, context)) {
        if (time_floor_ns_) *time_floor_ns_ = INT64_MIN;
        if (limit_ == 0) close();
    }

  private:
    [[nodiscard]] bool precedes(const table::Batch& a, size_t a_row, const table::Batch& b, size_t b_row) const {
        for (const SortOp::Key& key : keys_) {
            const int order =
                compare_sort_cells(*a.columns[key.column], a_row, *b.columns[key.column], b_row, key.descending);
            if (order != 0) return key.descending ? order > 0 : order < 0;
        }
        return false;
    }

    [[nodiscard]] bool accepts_deferred_columns() const override { return true; }

    Status consume(size_t, const table::Batch& input) override {
        table::Batch batch = input;
        if (has_cutoff_) {
            for (const SortOp::Key& key : keys_)
                batch.columns[key.column] = TRY(run().deferred.load(batch.columns[key.column]));
            const std::vector<uint32_t> rows = rows_before_cutoff(batch);
            if (rows.empty()) return {};
            batch = take_rows(batch, rows);
        }
        batch = TRY(run().deferred.load(std::move(batch)));
        TRY(buffer_->append(batch));
        if (buffer_->rows() / (has_cutoff_ ? 2 : 1) < limit_) return {};
        auto best = std::make_unique<RowBuffer>(relation_, run());
        TRY(best->append(take_rows(buffer_->batch(), TRY(sorted_rows()))));
        buffer_ = std::move(best);
        has_cutoff_ = true;
        if (time_floor_ns_) *time_floor_ns_ = buffer_->batch().columns[keys_[0].column]->integers[limit_ - 1];
        return {};
    }

    [[nodiscard]] std::vector<uint32_t> rows_before_cutoff(const table::Batch& batch) const {
        std::vector<uint32_t> rows;
        if (keys_.empty()) return rows;
        // An integer as the first key rejects most rows without the general comparison.
        const std::span<const int64_t> leading = batch.columns[keys_[0].column]->integers;
        const int64_t cutoff = leading.empty() ? 0 : buffer_->batch().columns[keys_[0].column]->integers[limit_ - 1];
        const int64_t lowest = keys_[0].descending ? cutoff : INT64_MIN;
        const int64_t highest = keys_[0].descending ? INT64_MAX : cutoff;
        for (uint32_t row = 0; row < batch.rows; ++row) {
            if (!leading.empty() && (leading[row] < lowest || leading[row] > highest)) continue;
            if (precedes(batch, row, buffer_->batch(), limit_ - 1)) rows.push_back(row);
        }
        return rows;
    }

    /// The first `limit_` rows of the buffer in order. A bottom-up merge sort, because a query must be able to time out in it.
    [[nodiscard]] Result<std::vector<uint32_t>> sorted_rows() const {
        const table::Batch& all = buffer_->batch();
        MemoryCharge charge(run().query);
        TRY(charge.set(2 * all.rows * sizeof(uint32_t)));
        std::vector<uint32_t> rows(all.rows);
        std::iota(rows.begin(), rows.end(), 0);
        std::vector<uint32_t> merged(all.rows);
        query::PeriodicCheck check(&run().query, OPERATOR_BATCH_ROWS);
        for (size_t width = 1; width < all.rows; width *= 2) {
            for (size_t first = 0; first < all.rows; first += 2 * width) {
                const size_t middle = std::min(first + width, all.rows);
                const size_t end = std::min(middle + width, all.rows);
                const bool in_order = middle == end || !precedes(all, rows[middle], all, rows[middle - 1]);
                for (size_t out = first, left = first, right = middle; out < end; ++out) {
                    if (!check.proceed(1)) return check.status().error();
                    const bool from_right =
                        left == middle || (!in_order && right < end && precedes(all, rows[right], all, rows[left]));
                    merged[out] = rows[from_right ? right++ : left++];
                }
            }
            rows.swap(merged);
        }
        rows.resize(std::min<uint64_t>(all.rows, limit_));
        return rows;
    }

    Status finish() override {
        const std::vector<uint32_t> rows = closed() ? std::vector<uint32_t>() : TRY(sorted_rows());
        for (size_t first = 0; first < rows.size() && !closed(); first += OPERATOR_BATCH_ROWS) {
            const size_t count = std::min(OPERATOR_BATCH_ROWS, rows.size() - first);
            TRY(emit(take_rows(buffer_->batch(), std::span(rows).subspan(first, count))));
        }
        buffer_.reset();
        return {};
    }

    const table::Relation& relation_;
    const std::vector<SortOp::Key> keys_;
    const uint64_t limit_;
    const std::shared_ptr<int64_t> time_floor_ns_;
    std::unique_ptr<RowBuffer> buffer_;
    bool has_cutoff_ = false;  // the buffer starts with `limit_` sorted rows
};

}  // namespace

PhysicalOperatorPtr make_sort_operator(const table::Relation& relation, SortOp op, RunContext& run) {
    return std::make_unique<SortOperator>(relation, std::move(op), run);
}

}  // namespace belfry::pxl
