#include "store/table/table_store.h"

#include "support/heap_bytes.h"

#include <doctest/doctest.h>

#include <array>
#include <map>
#include <random>
#include <thread>

namespace belfry::store {
namespace {

using table::TableId;
using OwnedCell = std::variant<int64_t, double, table::Uint128, std::string>;
using OwnedRow = std::vector<OwnedCell>;

constexpr int64_t TABLE_SECOND_NS = 1'000'000'000;

void append_owned(TableStore& tables, TableId id, const OwnedRow& row) {
    std::vector<table::Cell> cells;
    for (const OwnedCell& cell : row)
        cells.push_back(std::visit([](const auto& value) { return table::Cell(value); }, cell));
    tables.append(id, cells);
}

void append_exit(TableStore& tables, int64_t time_ns, int64_t code = 1, std::string_view name = "curl") {
    const std::array<table::Cell, 5> row = {time_ns, table::Uint128{1, 2}, code, int64_t{0}, name};
    tables.append(TableId::proc_exit_events, row);
}

std::vector<OwnedRow> read_owned(TableScan& scan) {
    std::vector<OwnedRow> out;
    while (const std::optional<table::Batch> batch = scan.next().value()) {
        for (size_t row = 0; row < batch->rows; ++row) {
            OwnedRow& cells = out.emplace_back();
            for (const table::ColumnPtr& column : batch->columns) {
                if (table::is_integer(column->type))
                    cells.emplace_back(column->integers.at(row));
                else if (column->type == table::Type::float64)
                    cells.emplace_back(column->floats.at(row));
                else if (column->type == table::Type::uint128)
                    cells.emplace_back(column->uint128_at(row));
                else
                    cells.emplace_back(std::string(column->string_at(row)));
            }
        }
    }
    return out;
}

/// Each column has its own number of distinct values.
OwnedRow random_table_row(TableId id, int64_t time_ns, std::mt19937_64& random) {
    OwnedRow row = {time_ns};
    const table::Relation& relation = table::schema_of(id).relation;
    for (size_t index = 1; index < relation.size(); ++index) {
        const uint64_t value = random() >> (63 - index * index * 7 % 64);
        if (relation[index].type == table::Type::string)
            row.emplace_back(std::string(value % 40, 'x') + (value == 0 ? "" : std::to_string(value)));
        else if (relation[index].type == table::Type::uint128)
            row.emplace_back(table::Uint128{value % 5, value % 3});
        else if (relation[index].type == table::Type::float64)
            row.emplace_back(static_cast<double>(value) / 3);
        else
            row.emplace_back(static_cast<int64_t>(value));
    }
    return row;
}

std::vector<OwnedRow> model_scan(const std::vector<OwnedRow>& rows, uint64_t first_row, const TableQuery& query) {
    std::vector<OwnedRow> out;
    for (size_t row = std::max(first_row, query.cursor); row < rows.size(); ++row) {
        const int64_t time_ns = std::get<int64_t>(rows[row][0]);
        if (time_ns < query.from_ns || time_ns >= query.to_ns) continue;
        OwnedRow& cells = out.emplace_back();
        for (const size_t index : query.columns)
            cells.push_back(rows[row][index]);
    }
    return out;
}

TEST_CASE("table scans match a list of rows across sealing and eviction") {
    constexpr std::array IDS = {TableId::http_events, TableId::proc_stat, TableId::process_stats};
    for (const uint64_t bytes_max : {30'000U, 100'000U, 100'000'000U}) {
        CAPTURE(bytes_max);
        std::mt19937_64 random(bytes_max);
        TableStore tables({.bytes_max = bytes_max});
        std::map<TableId, std::vector<OwnedRow>> model;
        for (int64_t step = 0; step < 2000; ++step) {
            const TableId id = IDS[random() % IDS.size()];
            std::vector<OwnedRow>& rows = model[id];
            rows.push_back(random_table_row(id, step * 10 + static_cast<int64_t>(random() % 100), random));
            for (size_t index = 1; rows.size() > 1 && index < rows[0].size(); ++index)  // runs of up to several batches
                if (random() % (1U << index % 4 * 3) != 0) rows.back()[index] = rows.end()[-2][index];
            append_owned(tables, id, rows.back());
            if (random() % 400 == 0) tables.seal_all();
            if (random() % 20 != 0) continue;

            TableQuery query;
            for (uint64_t count = random() % 5; count > 0; --count)
                query.columns.push_back(random() % rows[0].size());
            if (random() % 2 == 0) query.from_ns = static_cast<int64_t>(random() % 10'000) + step * 10 - 10'000;
            if (random() % 2 == 0) query.to_ns = step * 10 - static_cast<int64_t>(random() % 1000);
            if (random() % 2 == 0) query.cursor = random() % (rows.size() + 1);
            const TableStatistics statistics = tables.statistics(id);
            TableScan scan = tables.scan(id, query);
            REQUIRE((read_owned(scan) == model_scan(rows, statistics.evicted_rows, query)));
            REQUIRE(scan.cursor() == rows.size());
            REQUIRE(statistics.rows + statistics.evicted_rows == rows.size());
            REQUIRE(tables.memory_bytes() <= bytes_max);
            if (statistics.complete_since_ns) {
                const TableQuery complete{.columns = {0}, .from_ns = *statistics.complete_since_ns};
                REQUIRE(model_scan(rows, 0, complete).size() ==
                        model_scan(rows, statistics.evicted_rows, complete).size());
            }
        }
        CHECK((tables.statistics(TableId::http_events).evicted_rows > 0) == (bytes_max < 1'000'000));
    }
}

TEST_CASE("an empty table store allocates nothing and has every table") {
    (void)table::schemas();
    // Measuring allocates too, and changes the result until the allocator's cache has settled.
    for (int round = 0; round < 100; ++round)
        (void)tests::heap_bytes();
    const uint64_t before = tests::heap_bytes();
    TableStore tables({.started_ns = 7});
    tables.maintain(TABLE_SECOND_NS);
    CHECK(tests::heap_bytes() <= before);
    for (const table::Schema& schema : table::schemas()) {
        CHECK_FALSE(tables.scan(schema.id, {.columns = {0}}).next().value().has_value());
        CHECK(tables.statistics(schema.id).complete_since_ns == 7);
    }
}

TEST_CASE("a flood evicts from its own table and the budget matches the heap") {
    constexpr uint64_t BYTES_MAX = 200'000;
    (void)table::schemas();
    std::mt19937_64 random(1);
    const uint64_t before = tests::heap_bytes();
    TableStore tables({.bytes_max = BYTES_MAX});
    append_exit(tables, 0);
    tables.seal_all();
    for (int64_t time_ns = 1; time_ns < 2000; ++time_ns)
        append_owned(tables, TableId::http_events, random_table_row(TableId::http_events, time_ns, random));
    CHECK(tests::heap_bytes() - before < BYTES_MAX * 11 / 10);
    CHECK(tables.statistics(TableId::proc_exit_events).rows == 1);
    const TableStatistics flooded = tables.statistics(TableId::http_events);
    CHECK(flooded.evicted_rows > 0);
    CHECK(flooded.oldest_ns == static_cast<int64_t>(flooded.evicted_rows) + 1);
    CHECK(flooded.complete_since_ns == flooded.oldest_ns);
}

TEST_CASE("a table without restored rows is complete since the oldest restored row of any table") {
    TableStore earlier({});
    append_exit(earlier, 3);
    earlier.seal_all();
    TableStore tables({.started_ns = 7});
    (void)tables.restore(TableId::proc_exit_events, earlier.sealed_batches(TableId::proc_exit_events, 0)[0].batch);
    CHECK(tables.statistics(TableId::http_events).complete_since_ns == 3);
}

TEST_CASE("a row that is larger than the table budget is evicted") {
    TableStore tables({.bytes_max = 1000});
    std::mt19937_64 random(1);
    std::string name;
    while (name.size() < 5000)
        name += std::to_string(random());
    append_exit(tables, 1, 1, name);
    CHECK(tables.memory_bytes() == 0);
    CHECK(tables.statistics(TableId::proc_exit_events).evicted_rows == 1);
}

TEST_CASE("retention deletes hot and sealed rows, also behind a row from the future") {
    TableStore tables({.retention_ms = 100'000});
    append_exit(tables, 9000 * TABLE_SECOND_NS);
    tables.maintain(0);
    append_exit(tables, 0);
    tables.maintain(70 * TABLE_SECOND_NS);
    append_exit(tables, 70 * TABLE_SECOND_NS);
    tables.maintain(100 * TABLE_SECOND_NS);
    CHECK(tables.statistics(TableId::proc_exit_events).rows == 3);
    tables.maintain(101 * TABLE_SECOND_NS);
    CHECK(tables.statistics(TableId::proc_exit_events).oldest_ns == 70 * TABLE_SECOND_NS);
    tables.maintain(9101 * TABLE_SECOND_NS);
    CHECK(tables.statistics(TableId::proc_exit_events).expired_rows == 3);
    CHECK(tables.memory_bytes() == 0);
}

TEST_CASE("a table scan keeps the rows that existed when it began") {
    TableStore tables({.retention_ms = 1000});
    append_exit(tables, 1);
    tables.seal_all();
    append_exit(tables, 2);
    TableScan scan = tables.scan(TableId::proc_exit_events, {.columns = {0}});
    append_exit(tables, 3);
    tables.maintain(100 * TABLE_SECOND_NS);
    CHECK((read_owned(scan) == std::vector<OwnedRow>{{int64_t{1}}, {int64_t{2}}}));
}

TEST_CASE("repetitive table columns are compressed and scanned with their dictionary") {
    TableStore tables;
    for (int64_t row = 0; row < static_cast<int64_t>(SealedBatch::ROWS_MAX); ++row)
        append_exit(tables, row * TABLE_SECOND_NS, row % 7, row % 3 == 0 ? "curl" : "wget");
    CHECK(tables.statistics(TableId::proc_exit_events).batches == 1);
    tables.seal_all();
    CHECK(tables.memory_bytes() < 1000);
    const table::Batch batch =
        tables.scan(TableId::proc_exit_events, {.columns = {1, 4}}).next().value().value_or(table::Batch());
    REQUIRE(batch.rows == SealedBatch::ROWS_MAX);
    CHECK(batch.columns[0]->dictionary->size() == 1);
    CHECK(batch.columns[1]->dictionary->size() == 2);
}

TEST_CASE("a cursor reads each row once while another thread appends") {
    constexpr int64_t ROWS = 10'000;
    TableStore tables;
    std::thread writer([&] {
        for (int64_t row = 0; row < ROWS; ++row)
            append_exit(tables, row);
    });
    int64_t expected = 0;
    bool in_order = true;
    for (uint64_t cursor = 0; cursor < ROWS; std::this_thread::yield()) {
        TableScan scan = tables.scan(TableId::proc_exit_events, {.columns = {0}, .cursor = cursor});
        for (const OwnedRow& row : read_owned(scan))
            in_order &= std::get<int64_t>(row[0]) == expected++;
        cursor = scan.cursor();
    }
    writer.join();
    CHECK(in_order);
    CHECK(expected == ROWS);
}

}  // namespace
}  // namespace belfry::store
