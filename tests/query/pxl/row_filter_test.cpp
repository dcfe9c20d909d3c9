#include "query/pxl/row_filter.h"

#include "query/pxl/row_selection.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::pxl {
namespace {

/// A column of each representation, with a different value in each row.
std::vector<table::ColumnPtr> distinct_columns(uint32_t rows) {
    table::BatchBuilder builder({{"i", table::Type::int64}, {"f", table::Type::float64}, {"s", table::Type::string}});
    std::vector<uint32_t> reversed;
    for (uint32_t row = 0; row < rows; ++row) {
        builder.append({int64_t{row} * -0x100000003, row / 3.0, std::string_view(std::to_string(row))});
        reversed.push_back(rows - 1 - row);
    }
    std::vector<table::ColumnPtr> columns = builder.take().columns;
    columns.push_back(take_rows(columns.back(), reversed));
    return columns;
}

TEST_CASE("a row filter keeps the selected rows for any length, selectivity and column type") {
    std::mt19937_64 random(1);
    RowFilter filter;
    for (const uint32_t rows : {4096U, 0U, 1U, 7U, 8U, 9U, 31U, 1001U}) {
        const std::vector<table::ColumnPtr> columns = distinct_columns(rows);
        for (const uint64_t percent : {0U, 5U, 50U, 95U, 100U}) {
            std::vector<int64_t> condition(rows);
            std::vector<uint32_t> expected;
            for (uint32_t row = 0; row < rows; ++row) {
                if (random() % 100 >= percent) continue;
                condition[row] = int64_t{1} << (random() % 64);
                expected.push_back(row);
            }
            REQUIRE(filter.select(condition) == expected.size());
            for (const table::ColumnPtr& column : columns) {
                const table::ColumnPtr kept = filter.apply(column);
                REQUIRE(kept->size() == expected.size());
                for (size_t row = 0; row < expected.size(); ++row)
                    REQUIRE((kept->cell_at(row) == column->cell_at(expected[row])));
            }
        }
    }
}

}  // namespace
}  // namespace belfry::pxl
