#include "store/table/table_scan.h"

#include <utility>

namespace belfry::store {
namespace {

// A column with fewer encoded bytes per row is about as fast to decode as to defer.
constexpr size_t DEFERRED_BYTES_PER_ROW_MIN = 4;

/// The given rows of a column, in ascending order.
table::ColumnPtr keep_rows(table::Column column, std::span<const uint32_t> rows) {
    if (rows.size() == column.size()) return std::make_shared<const table::Column>(std::move(column));
    table::Column out{.type = column.type};
    if (column.dictionary && column.dictionary->size() < rows.size()) {
        out.dictionary = column.dictionary;
        for (const uint32_t row : rows)
            out.codes.push_back(column.codes[row]);
    } else {
        for (const uint32_t row : rows)
            out.append(column.cell_at(row));
    }
    return std::make_shared<const table::Column>(std::move(out));
}

}  // namespace

bool TableScan::overlaps(const BatchExtent& extent, uint64_t first_row) const {
    return first_row + extent.rows > query_.cursor && extent.max_ns >= query_.from_ns && extent.min_ns < query_.to_ns;
}

bool TableScan::covers(const BatchExtent& extent, uint64_t first_row) const {
    return first_row >= query_.cursor && extent.min_ns >= query_.from_ns && extent.max_ns < query_.to_ns;
}

void TableScan::add(const NumberedBatch& sealed) {
    if (overlaps(sealed.batch->extent, sealed.first_row)) sealed_.push_back(sealed);
}

void TableScan::add(const HotBatch& hot) {
    if (hot.extent().rows == 0 || !overlaps(hot.extent(), end_row_ - hot.extent().rows)) return;
    for (const size_t index : query_.columns)
        hot_columns_.push_back(hot.column(index));
    hot_columns_.push_back(hot.column(0));
}

std::vector<uint32_t> TableScan::select(const table::Column& times, uint64_t first_row) const {
    std::vector<uint32_t> rows;
    for (uint32_t row = 0; row < times.integers.size(); ++row) {
        const int64_t time_ns = times.integers[row];
        if (first_row + row >= query_.cursor && time_ns >= query_.from_ns && time_ns < query_.to_ns)
            rows.push_back(row);
    }
    return rows;
}

Result<table::Batch> TableScan::read(const NumberedBatch& sealed) {
    current_ = sealed.batch;
    current_rows_.clear();
    const bool whole = covers(current_->extent, sealed.first_row);
    if (!whole) current_rows_ = select(TRY(current_->column(0, table::Type::time64ns)), sealed.first_row);
    table::Batch out{.rows = whole ? current_->extent.rows : current_rows_.size()};
    if (out.rows == 0) return out;
    out.columns.resize(query_.columns.size());
    for (size_t position = 0; position < out.columns.size(); ++position) {
        const size_t index = query_.columns[position];
        const bool deferred =
            query_.defer_large_columns && (*relation_)[index].type == table::Type::string &&
            current_->encoded_column(index).size() >= current_->extent.rows * DEFERRED_BYTES_PER_ROW_MIN;
        if (!deferred) out.columns[position] = TRY(load(position));
    }
    return out;
}

Result<table::ColumnPtr> TableScan::load(size_t position) const {
    const size_t index = query_.columns[position];
    table::Column column = TRY(current_->column(index, (*relation_)[index].type));
    if (current_rows_.empty()) return std::make_shared<const table::Column>(std::move(column));
    return keep_rows(std::move(column), current_rows_);
}

table::Batch TableScan::read_hot() {
    std::vector<table::Column> columns = std::exchange(hot_columns_, {});
    const std::vector<uint32_t> rows = select(columns.back(), end_row_ - columns.back().size());
    columns.pop_back();
    table::Batch out{.rows = rows.size()};
    for (table::Column& column : columns)
        out.columns.push_back(keep_rows(std::move(column), rows));
    return out;
}

uint64_t TableScan::next_row() const {
    const uint64_t hot_rows = hot_columns_.empty() ? 0 : hot_columns_.back().size();
    return std::max(query_.cursor, next_index_ < sealed_.size() ? sealed_[next_index_].first_row : end_row_ - hot_rows);
}

Result<std::optional<table::Batch>> TableScan::next() {
    table::Batch batch;
    if (query_.time_floor_ns != nullptr) {
        if (!hot_columns_.empty()) batch = read_hot();
        for (; batch.rows == 0 && !sealed_.empty(); sealed_.pop_back())
            if (sealed_.back().batch->extent.max_ns >= *query_.time_floor_ns) batch = TRY(read(sealed_.back()));
    }
    while (batch.rows == 0 && next_index_ < sealed_.size())
        batch = TRY(read(std::exchange(sealed_[next_index_++], {})));
    if (batch.rows == 0 && !hot_columns_.empty()) batch = read_hot();
    return batch.rows == 0 ? std::nullopt : std::optional(std::move(batch));
}

}  // namespace belfry::store
