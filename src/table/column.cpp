#include "table/column.h"

#include "base/result.h"

#include <utility>

namespace belfry::table {

size_t Column::size() const {
    if (dictionary) return codes.size();
    if (is_integer(type)) return integers.size();
    if (type == Type::float64) return floats.size();
    return type == Type::uint128 ? uint128s.size() : strings.size();
}

Cell Column::cell_at(size_t row) const {
    if (is_integer(type)) return integers[row];
    if (type == Type::float64) return floats[row];
    if (type == Type::uint128) return uint128_at(row);
    return string_at(row);
}

void Column::append(const Cell& cell) {
    if (is_integer(type))
        integers.push_back(std::get<int64_t>(cell));
    else if (type == Type::float64)
        floats.push_back(std::get<double>(cell));
    else if (type == Type::uint128)
        uint128s.push_back(std::get<Uint128>(cell));
    else
        strings.push_back(std::get<std::string_view>(cell));
}

size_t Column::memory_bytes() const {
    return integers.capacity() * sizeof(int64_t) + floats.capacity() * sizeof(double) +
           uint128s.capacity() * sizeof(Uint128) + strings.memory_bytes() + codes.capacity() * sizeof(uint32_t) +
           (dictionary ? dictionary->memory_bytes() : 0);
}

BatchBuilder::BatchBuilder(const Relation& relation) {
    for (const Field& field : relation)
        columns_.push_back({.type = field.type});
}

void BatchBuilder::append(std::span<const Cell> row) {
    INVARIANT(row.size() == columns_.size(), "a row has one cell per column");
    for (size_t index = 0; index < row.size(); ++index)
        columns_[index].append(row[index]);
    ++rows_;
}

Batch BatchBuilder::take() {
    Batch out{.rows = std::exchange(rows_, 0)};
    for (Column& column : columns_)
        out.columns.push_back(std::make_shared<const Column>(std::exchange(column, {.type = column.type})));
    return out;
}

}  // namespace belfry::table
