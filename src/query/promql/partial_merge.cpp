#include "query/promql/partial_merge.h"

#include "query/vector/histogram.h"

namespace belfry::promql {

PartialMerge::PartialMerge(query::Workspace& space, query::AggregateOp op, const query::Grid& grid)
    : space_(space), op_(op), grid_(grid), groups_(space.arena()) {}

PartialMerge::~PartialMerge() {
    space_.budget().release_memory(charged_bytes_ + histogram_bytes_);
}

Status PartialMerge::add(PartialRow&& row) {
    using enum query::AggregateOp;
    if (row.values.size() != grid_.count || row.counts.size() != (op_ == avg ? grid_.count : 0) ||
        (!row.histograms.empty() && row.histograms.size() != grid_.count))
        return make_error(Code::internal, "a partial result does not match the query's range");
    Merged added{.head = {.drop_name = row.drop_name}};
    if (op_ == topk || op_ == bottomk) {
        needs_aggregation_ = true;
        added.head.labels = space_.arena().put(row.labels);
    } else if (const uint32_t number = groups_.find_or_add(row.labels.bytes()); number == row_of_group_.size()) {
        row_of_group_.push_back(rows_.size());
        added.head.labels = groups_.labels(number);
        if (op_ == sum || op_ == avg) added.lost.resize(grid_.count);
    } else if (Merged& into = rows_[row_of_group_[number]]; TRY(merge_histograms(into.cells, row))) {
        merge(into, row);
        return {};
    } else {
        needs_aggregation_ = true;
        added.head.labels = groups_.labels(number);
    }
    uint64_t histogram_bytes = 0;
    for (const query::HistogramPtr& histogram : row.histograms)
        histogram_bytes += histogram ? histogram->memory_bytes() : 0;
    const uint64_t bytes =
        sizeof(Merged) + (grid_.count + added.lost.size()) * sizeof(double) + row.counts.size() * sizeof(uint32_t);
    TRY(space_.budget().charge_memory(row.labels.bytes().size() + histogram_bytes + bytes));
    histogram_bytes_ += histogram_bytes;
    charged_bytes_ += bytes;
    row.labels = {};
    added.cells = std::move(row);
    rows_.push_back(std::move(added));
    return {};
}

Result<bool> PartialMerge::merge_histograms(PartialRow& into, const PartialRow& row) {
    if (into.histograms.empty() || row.histograms.empty()) return into.histograms.size() == row.histograms.size();
    std::vector<query::HistogramPtr> sums = into.histograms;
    uint64_t added_bytes = 0;
    for (size_t i = 0; i < grid_.count; ++i) {
        const query::HistogramPtr& other = row.histograms[i];
        if ((sums[i] && !query::is_absent(row.values[i])) || (other && !query::is_absent(into.values[i]))) return false;
        if (!other) continue;
        const size_t bytes = sums[i] ? sums[i]->memory_bytes() : 0;
        query::HistogramNotes notes;
        sums[i] = sums[i] ? query::sum_of_histograms(std::array{sums[i], other}, notes) : other;
        if (notes.incompatible || notes.reconciled || notes.collision) return false;
        added_bytes += std::max(sums[i]->memory_bytes(), bytes) - bytes;
    }
    TRY(space_.budget().charge_memory(added_bytes));
    histogram_bytes_ += added_bytes;
    into.histograms = std::move(sums);
    return true;
}

void PartialMerge::merge(Merged& into, const PartialRow& row) const {
    into.head.drop_name |= row.drop_name;
    for (size_t i = 0; i < row.counts.size(); ++i)
        into.cells.counts[i] += row.counts[i];
    for (size_t i = 0; i < grid_.count; ++i) {
        const double value = row.values[i];
        double& cell = into.cells.values[i];
        if (query::is_absent(value)) continue;
        if (query::is_absent(cell)) {
            cell = value;
        } else if (into.lost.empty()) {
            cell = op_ == query::AggregateOp::min ? std::fmin(cell, value) : std::fmax(cell, value);
        } else {
            query::CompensatedSum total{cell, into.lost[i]};
            total.add(value);
            cell = total.sum;
            into.lost[i] = total.lost;
        }
    }
}

Result<query::RowsPtr> PartialMerge::take_table() {
    space_.budget().release_memory(std::exchange(charged_bytes_, 0));  // each row is freed once it is copied
    TRY(space_.budget().charge_memory(rows_.size() * grid_.count * sizeof(double)));
    std::ranges::stable_sort(
        rows_, [](const Merged& a, const Merged& b) { return model::compare(a.head.labels, b.head.labels) < 0; });
    std::vector<query::Rows::Head> heads;
    std::ranges::transform(rows_, std::back_inserter(heads), &Merged::head);
    auto table = std::make_unique<query::Table>(grid_);
    table->assign(std::move(heads));
    table->own_histogram_charge(space_.budget(), std::exchange(histogram_bytes_, 0));
    for (size_t index = 0; index < rows_.size(); ++index) {
        Merged row = std::move(rows_[index]);
        for (size_t i = 0; i < row.lost.size(); ++i) {
            double& cell = row.cells.values[i];
            if (query::is_absent(cell)) continue;
            const double count = row.cells.counts.empty() ? 1 : row.cells.counts[i];
            cell = query::CompensatedSum{cell / count, row.lost[i] / count}.value();
        }
        std::ranges::copy(row.cells.values, table->values(index));
        table->histograms(index) = std::move(row.cells.histograms);
    }
    return query::RowsPtr(std::move(table));
}

}  // namespace belfry::promql
