#include "query/pxl/row_selection.h"

#include <algorithm>
#include <numeric>

namespace belfry::pxl {
namespace {

template <typename T>
std::vector<T> gather_values(const std::vector<T>& values, std::span<const uint32_t> rows) {
    std::vector<T> out(rows.size());
    const T* from = values.data();
    T* to = out.data();
#pragma GCC unroll 8
    for (const uint32_t row : rows)
        *to++ = from[row];
    return out;
}

template <typename T>
bool are_all_equal(const std::vector<T>& values) {
    return !values.empty() && std::equal(values.begin() + 1, values.end(), values.begin());  // one memcmp
}

}  // namespace

bool is_uniform(const table::Column& column) {
    return column.dictionary ? are_all_equal(column.codes) : are_all_equal(column.integers);
}

table::ColumnPtr repeat_first_row(const table::ColumnPtr& column, size_t rows) {
    if (!table::is_integer(column->type)) return take_rows(column, std::vector<uint32_t>(rows));
    return std::make_shared<const table::Column>(
        table::Column{.type = column->type, .integers = std::vector<int64_t>(rows, column->integers[0])});
}

table::ColumnPtr take_rows(const table::ColumnPtr& column, std::span<const uint32_t> rows) {
    auto out = std::make_shared<table::Column>();
    out->type = column->type;
    if (column->dictionary) {
        out->dictionary = column->dictionary;
        out->codes =
            column->dictionary->size() == 1 ? std::vector<uint32_t>(rows.size()) : gather_values(column->codes, rows);
    } else if (has_dictionary_form(column->type)) {
        out->dictionary = column;
        out->codes.assign(rows.begin(), rows.end());
    } else if (column->type == table::Type::float64) {
        out->floats = gather_values(column->floats, rows);
    } else {
        out->integers = gather_values(column->integers, rows);
    }
    return out;
}

table::Batch take_rows(const table::Batch& batch, std::span<const uint32_t> rows) {
    table::Batch out{.rows = rows.size()};
    out.columns.reserve(batch.columns.size());
    for (const table::ColumnPtr& column : batch.columns)
        out.columns.push_back(take_rows(column, rows));
    return out;
}

table::Batch slice_rows(const table::Batch& batch, size_t first, size_t count) {
    if (count == batch.rows) return batch;
    std::vector<uint32_t> rows(count);
    std::iota(rows.begin(), rows.end(), static_cast<uint32_t>(first));
    return take_rows(batch, rows);
}

table::Batch default_row(const table::Relation& relation) {
    std::vector<table::Cell> row(relation.size());
    for (size_t index = 0; index < row.size(); ++index) {
        const table::Type type = relation[index].type;
        if (type == table::Type::float64) row[index] = 0.0;
        if (type == table::Type::uint128) row[index] = table::Uint128{};
        if (type == table::Type::string) row[index] = std::string_view("");
    }
    table::BatchBuilder builder(relation);
    builder.append(row);
    return builder.take();
}

void UsedEntries::find(const table::Column& column) {
    constexpr uint32_t unset = UINT32_MAX;
    const size_t entries = column.dictionary->size();
    if (position_by_code_.size() < entries) position_by_code_.resize(entries, unset);
    codes_.clear();
    positions_.resize(column.codes.size());
    uint32_t* by_code = position_by_code_.data();
    uint32_t* position = positions_.data();
    for (const uint32_t code : column.codes) {
        if (by_code[code] == unset) [[unlikely]] {
            by_code[code] = static_cast<uint32_t>(codes_.size());
            codes_.push_back(code);
        }
        *position++ = by_code[code];
    }
    for (const uint32_t code : codes_)
        by_code[code] = unset;
}

}  // namespace belfry::pxl
